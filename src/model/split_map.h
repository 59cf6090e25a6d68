// A hash map that never pauses to grow: many small ones, of which only one grows at a time. For maps with up to millions
// of entries on the loop's thread. A lookup reads one cache line, because the entries lie in the table itself.
#pragma once

#include <tsl/robin_map.h>

#include <array>
#include <cstddef>
#include <cstdint>

#include "model/keyed_hash.h"

namespace inkmesh {

/// `Key`: a number or a string_view. A pointer to a value is valid until the next change of the map.
template <typename Key, typename Value>
class SplitMap {
 public:
  /// `seed`: see keyed_hash().
  explicit SplitMap(std::uint64_t seed) : seed_(seed) {}

  /// Null when there is no such entry.
  Value* find(const Key& key) {
    const Hashed hashed = with_hash(key);
    Part& part = part_of(hashed);
    const auto found = part.find(hashed);
    return found == part.end() ? nullptr : &found.value();
  }
  const Value* find(const Key& key) const {
    return const_cast<SplitMap*>(this)->find(key);
  }
  /// The entry, made when there is none.
  Value& at(const Key& key) {
    const Hashed hashed = with_hash(key);
    const auto [entry, made] = part_of(hashed).try_emplace(hashed);
    if (made) ++size_;
    return entry.value();
  }
  void erase(const Key& key) {
    const Hashed hashed = with_hash(key);
    size_ -= part_of(hashed).erase(hashed);
  }
  std::size_t size() const {
    return size_;
  }
  /// In no particular order.
  template <typename Visit>
  void for_each(Visit&& visit) const {
    for (const Part& part : parts_) {
      for (const auto& [hashed, value] : part)
        visit(hashed.key, value);
    }
  }

 private:
  static constexpr unsigned kPartBits = 6;

  struct Hashed {
    std::uint64_t hash;
    Key key;

    bool operator==(const Hashed& other) const {
      return hash == other.hash && key == other.key;
    }
  };
  struct HashOf {
    std::size_t operator()(const Hashed& hashed) const {
      return hashed.hash;
    }
  };
  using Part = tsl::robin_map<Hashed, Value, HashOf>;

  Hashed with_hash(const Key& key) const {
    return {keyed_hash(key, seed_), key};
  }
  Part& part_of(const Hashed& hashed) {
    return parts_[hashed.hash >> (64U - kPartBits)];
  }

  std::uint64_t seed_;
  std::array<Part, std::size_t{1} << kPartBits> parts_;
  std::size_t size_ = 0;
};

}  // namespace inkmesh
