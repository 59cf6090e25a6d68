// Tells without the disk that a store has nothing of a drawing: no strokes, no deletion, no record of a copy. So a new drawing opens without
// a step through a thread of the store. It is a Bloom filter (Bloom, 1970) of 2 MiB with one bit for each drawing.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/deleted_channels.h"
#include "inkmesh/stroke.h"

namespace inkmesh::store {

/// Any thread.
class DrawingFilter {
 public:
  /// A larger store gets no filter: too many bits would be set, and each start would read too much.
  static constexpr std::uint64_t kDrawingsMax = 2'000'000;

  /// `hash`: channel_hash().
  void add(std::uint64_t hash) {
    std::atomic<std::uint64_t>& word = words_[word_of(hash)];
    if ((word & bit_of(hash)) == 0) word |= bit_of(hash);
  }
  /// Before the store takes the stroke.
  void add(const Stroke& stroke) {
    add(channel_hash(stroke.channel));
    if (stroke.channel != kDeletionsChannel) return;
    if (const auto name = core::DeletedChannels::name_in(stroke)) add(core::DeletedChannels::hash_in(*name));
  }
  /// All that the store had at its start was added.
  void set_complete() {
    is_complete_ = true;
  }
  /// False: the store may have something.
  bool lacks(std::uint64_t hash) const {
    return is_complete_ && (words_[word_of(hash)] & bit_of(hash)) == 0;
  }

 private:
  static constexpr unsigned kWordBits = 18;

  static std::size_t word_of(std::uint64_t hash) {
    return hash >> (64 - kWordBits);
  }
  static std::uint64_t bit_of(std::uint64_t hash) {
    return std::uint64_t{1} << (hash % 64);
  }

  std::vector<std::atomic<std::uint64_t>> words_ = std::vector<std::atomic<std::uint64_t>>(std::size_t{1} << kWordBits);
  std::atomic<bool> is_complete_{false};
};

}  // namespace inkmesh::store
