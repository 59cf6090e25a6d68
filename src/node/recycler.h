// Hands out shared containers, and reuses those that all their readers have released. Most frames leave for their sockets in the turn
// that encodes them, so the next turn can fill the same memory.
#pragma once

#include <array>
#include <cstddef>
#include <memory>

namespace inkmesh::node {

/// `Container`: a string or a vector. Used by one thread; the readers may be on any.
template <typename Container>
class Recycler {
 public:
  /// An empty container that nobody else has.
  std::shared_ptr<Container> take() {
    std::shared_ptr<Container>& kept = kept_[next_++ % kept_.size()];
    if (is_reusable(kept)) {
      kept->clear();
    } else {
      kept = std::make_shared<Container>();
    }
    return kept;
  }

  /// The next take() begins with the first container again, which is the most likely one to be in the processor's cache.
  void rewind() {
    next_ = 0;
  }

 private:
  /// A slow client's queue is bounded by the sizes of its buffers, so a short message must not get a long buffer.
  static constexpr std::size_t kCapacityMax = 1024;

  static bool is_reusable(const std::shared_ptr<Container>& kept) {
    if (kept.use_count() != 1) return false;
    // use_count() is a relaxed load. Dropping a reference acquires, so the last reader's accesses come before ours.
    std::shared_ptr<Container>(kept).reset();
    return kept->capacity() <= kCapacityMax;
  }

  std::array<std::shared_ptr<Container>, 16> kept_;
  std::size_t next_ = 0;
};

}  // namespace inkmesh::node
