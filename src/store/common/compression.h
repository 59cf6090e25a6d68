// zstd for the runs of the store. Each thread keeps its own contexts and buffers, about 1 MiB. Both functions throw std::bad_alloc.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace inkmesh::store {

/// A shorter zstd frame, or else `plain` itself. Valid until the thread's next call.
std::string_view packed(std::string_view plain);

/// The reverse. Nothing unless the result has exactly `plain_bytes`, which the caller must bound. Valid until the thread's next call.
std::optional<std::string_view> unpacked(std::string_view stored, std::size_t plain_bytes);

}  // namespace inkmesh::store
