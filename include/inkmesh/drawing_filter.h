// Tells without the disk that a store has nothing of a drawing: no strokes, no deletion, no record of a copy. So a new drawing opens without
// a query to the store. It is a Bloom filter (Bloom, 1970) with one bit for each drawing.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

namespace inkmesh {

/// All hashes are those of channel_hash().
class DrawingFilter {
 public:
  /// `words`: of 64 bits each, at least 1.
  explicit DrawingFilter(std::size_t words) : words_(words) {}

  std::size_t words() const {
    return words_.size();
  }
  void add(std::uint64_t hash) {
    words_[word_of(hash)] |= bit_of(hash);
  }
  /// `other`: has as many words.
  void add(const DrawingFilter& other) {
    std::transform(words_.begin(), words_.end(), other.words_.begin(), words_.begin(), std::bit_or<>());
  }
  /// False: the drawing may have been added.
  bool lacks(std::uint64_t hash) const {
    return (words_[word_of(hash)] & bit_of(hash)) == 0;
  }

 private:
  std::size_t word_of(std::uint64_t hash) const {
    return (hash >> 32U) * words_.size() >> 32U;
  }
  static std::uint64_t bit_of(std::uint64_t hash) {
    return std::uint64_t{1} << (hash % 64);
  }

  std::vector<std::uint64_t> words_;
};

}  // namespace inkmesh
