// Bounded batch queues into the thread that runs an io_context.
#pragma once

#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <atomic>
#include <cstddef>
#include <limits>
#include <utility>
#include <vector>

#include "base/mutex.h"

namespace inkmesh::node {

/// Whether a new item wakes the consumer. no: the consumer's own thread adds the item, and checks the mailbox before it
/// waits; or another item follows at once.
enum class Woken { yes, no };

/// Many producers, one consumer. Items come out in batches, in the order in which they went in.
template <typename Item>
class Mailbox {
 public:
  /// try_push() refuses items beyond these limits. push() ignores them.
  struct Bounds {
    std::size_t items = 0;
    std::size_t bytes = std::numeric_limits<std::size_t>::max() / 2;
  };

  /// The first item of a batch wakes the thread that runs `consumer`, which must outlive the mailbox.
  Mailbox(asio::io_context& consumer, Bounds bounds) : consumer_(consumer), bounds_(bounds) {}
  Mailbox(const Mailbox&) = delete;
  Mailbox& operator=(const Mailbox&) = delete;

  /// False if the mailbox is full; `item` is then unchanged. An empty mailbox accepts an item of any size.
  bool try_push(Item&& item, std::size_t bytes = 0, Woken woken = Woken::yes) {
    {
      const MutexLock lock(mutex_);
      if (items_.size() >= bounds_.items) return false;
      if (!items_.empty() && this->bytes() + bytes > bounds_.bytes) return false;
      bytes_.store(this->bytes() + bytes, std::memory_order_relaxed);
      add(std::move(item));
      if (!wakes(woken)) return true;
    }
    wake();
    return true;
  }

  /// For items that must not be refused and whose number is limited elsewhere.
  void push(Item&& item, Woken woken = Woken::yes) {
    {
      const MutexLock lock(mutex_);
      add(std::move(item));
      if (!wakes(woken)) return;
    }
    wake();
  }

  /// Swaps out all items. Consumer only.
  void take(std::vector<Item>& out) {
    out.clear();
    if (size() == 0) return;
    const MutexLock lock(mutex_);
    items_.swap(out);
    size_.store(0, std::memory_order_relaxed);
    bytes_.store(0, std::memory_order_relaxed);
    woken_ = false;
  }

  std::size_t size() const {
    return size_.load(std::memory_order_relaxed);
  }
  /// Of the waiting items that came by try_push().
  std::size_t bytes() const {
    return bytes_.load(std::memory_order_relaxed);
  }

 private:
  void add(Item&& item) REQUIRES(mutex_) {
    items_.push_back(std::move(item));
    size_.store(items_.size(), std::memory_order_relaxed);
  }
  bool wakes(Woken woken) REQUIRES(mutex_) {
    return woken == Woken::yes && !std::exchange(woken_, true);
  }
  void wake() const {
    asio::post(consumer_, [] {});
  }

  asio::io_context& consumer_;
  const Bounds bounds_;
  mutable Mutex mutex_;
  std::vector<Item> items_ GUARDED_BY(mutex_);
  /// Of items_, for readers without the lock. A consumer that misses a new item is woken after it was added.
  std::atomic<std::size_t> size_{0};
  std::atomic<std::size_t> bytes_{0};      ///< changed only with the lock
  bool woken_ GUARDED_BY(mutex_) = false;  ///< since the last take()
};

}  // namespace inkmesh::node
