// A file of a drawing as the strokes of its channel. By op:
//   1            the content type and the size, as in "image/png 5242880"
//   2, 3, ...    the bytes, in parts of 48,000, as base64
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "inkmesh/stroke.h"

namespace inkmesh::access {

struct FileContent {
  std::string type;
  std::string bytes;
};

/// What the first stroke says.
struct FileHead {
  std::string type;
  std::size_t bytes = 0;
};

/// The number of strokes for a file of that size.
Op ops_of_file(std::size_t bytes);
/// The `data` of all its strokes but the first, in bytes.
std::size_t data_bytes_of_parts(std::size_t bytes);
/// `op`: 1 to ops_of_file().
std::string data_of_file(const std::string& type, std::string_view bytes, Op op);
/// From the `data` of the first stroke. Nothing if it is malformed.
std::optional<FileHead> head_of_file(std::string_view data);
/// The bytes that the `data` of any other stroke stands for, without decoding it.
std::size_t bytes_of_part(std::string_view data);
/// Decodes such `data`. False if it is malformed.
bool append_part(std::string& bytes, std::string_view data);
/// Nothing if a part is missing or malformed.
std::optional<FileContent> file_of(const std::map<Op, StrokePtr>& parts);

}  // namespace inkmesh::access
