// The entry point of a fuzz target, and helpers for all targets.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string_view>

#include "allowance.h"
#include "inkmesh/range_set.h"

/// Called by libFuzzer and by replay.cpp for each input. Aborts when a check fails.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size);

namespace inkmesh::fuzz {

using EntryPoint = int (*)(const std::uint8_t* bytes, std::size_t size);

/// The entry point in fuzz_NAME.cpp, or null. all_targets.cmake generates this function for replay.cpp.
EntryPoint entry_point_of(std::string_view name);

inline void expect(bool holds, const char* file = __builtin_FILE(), int line = __builtin_LINE()) {
  if (holds) return;
  std::fprintf(stderr, "%s:%d: check failed\n", file, line);
  std::abort();
}

inline std::string_view text_of(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

/// For bytes that may be those of a RangeSet: each name takes at least five, and the vector of names grows by doubling.
constexpr std::size_t kRangesGrowth = 4 * sizeof(RangeSet::Entries::value_type) / 5 + 4;

/// Removes and returns the text before the first `separator`, or all of `rest` when there is none.
inline std::string_view cut(std::string_view& rest, char separator) {
  const std::string_view head = rest.substr(0, rest.find(separator));
  rest.remove_prefix(head.size() < rest.size() ? head.size() + 1 : head.size());
  return head;
}

}  // namespace inkmesh::fuzz
