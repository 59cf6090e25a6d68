// The size of a history page. It ends with the stroke that reaches either limit.
#pragma once

#include <cstddef>

namespace inkmesh::core {

constexpr std::size_t kPageBytes = std::size_t{512} << 10;
constexpr std::size_t kPageStrokes = 1000;

}  // namespace inkmesh::core
