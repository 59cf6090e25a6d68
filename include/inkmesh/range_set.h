// Sets of numbers by name, kept as ranges: the strokes that a removal names (for each origin its numbers), and the ops of
// removed strokes (for each client its ops).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "inkmesh/range_key.h"

namespace inkmesh {

/// The numbers `first` to `last`, both included.
struct NumberRange {
  std::uint64_t first = 0;
  std::uint64_t last = 0;

  friend bool operator==(const NumberRange& a, const NumberRange& b) {
    return a.first == b.first && a.last == b.last;
  }
};

class RangeSet {
 public:
  /// Ascending, and at least one number lies between two ranges.
  using Ranges = std::vector<NumberRange>;
  using Entries = std::vector<std::pair<RangeKey, Ranges>>;

  RangeSet() = default;
  /// Names and ranges in any order. They may repeat and overlap. Each range has first <= last.
  explicit RangeSet(Entries entries);

  void add(std::string_view name, NumberRange range);
  void add(const RangeSet& other);
  /// The keys for which `test(key)` holds, with their ranges.
  template <typename Test>
  RangeSet only(const Test& test) const {
    RangeSet part;
    for (const auto& entry : entries_) {
      if (test(entry.first)) part.entries_.push_back(entry);
    }
    return part;
  }
  template <typename Test>
  bool has_key(const Test& test) const {
    return std::any_of(entries_.begin(), entries_.end(), [&test](const auto& entry) { return test(entry.first); });
  }
  bool has(std::string_view name, std::uint64_t number) const;
  static bool has(const Ranges& ranges, std::uint64_t number);
  /// Empty if the set lacks the name.
  const Ranges& of(std::string_view name) const;
  RangeSet without(const RangeSet& other) const;
  bool empty() const {
    return entries_.empty();
  }
  /// By name. None is without ranges.
  const Entries& entries() const {
    return entries_;
  }
  /// The number of ranges of all names.
  std::size_t size() const;
  /// About the memory that the set takes.
  std::size_t memory_bytes() const;

  /// The set as bytes, for disks and other nodes: for each name `length:byte name count:varint (step:varint length-1:varint)*`.
  /// `step` is the distance from the last number of the range before.
  std::string to_bytes() const;
  /// Nothing if `bytes` is not the result of to_bytes(), or has a number above kNumberMax.
  static std::optional<RangeSet> from_bytes(std::string_view bytes);

  friend bool operator==(const RangeSet& a, const RangeSet& b) {
    return a.entries_ == b.entries_;
  }

 private:
  Entries entries_;
};

}  // namespace inkmesh
