// Loads memory into the CPU's cache before it is used.
#pragma once

#include <cstddef>

namespace inkmesh {

constexpr std::size_t kCacheLineBytes = 64;

/// Only a hint: it never faults, and does not wait.
inline void prefetch_lines(const void* begin, std::size_t bytes) {
  for (std::size_t at = 0; at < bytes; at += kCacheLineBytes)
    __builtin_prefetch(static_cast<const char*>(begin) + at);
}

}  // namespace inkmesh
