// The unsent frames of one connection, and the send credit that is due for sent ones. It knows no socket; `Buffer` is
// what connections share, such as SharedBytes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace inkmesh::server {

template <typename Buffer>
class Outbox {
 public:
  /// `buffer` holds whole frames, `bytes` in all. `credit_bytes` are due once it has been sent; 0: an answer without
  /// credit. `held`: it waits for release(), and so does what follows. `overhead_bytes`: the memory that it takes beyond `bytes`.
  void push(Buffer buffer, std::size_t bytes, std::size_t credit_bytes, bool held = false,
            std::uint32_t overhead_bytes = 0) {
    items_.push_back(Item{std::move(buffer), bytes, credit_bytes, overhead_bytes, held});
    bytes_ += bytes;
    if (credit_bytes == 0) creditless_bytes_ += bytes + overhead_bytes;
  }

  /// Instead of push(), for a buffer that cannot be sent any more. Its credit is due at once.
  void skip(std::size_t credit_bytes) {
    credit_ += credit_bytes;
  }

  /// Puts `form` in the place of a buffer that is held; it may be longer. The credit stays. False: `buffer` is not held here.
  bool release(const Buffer& buffer, Buffer form, std::size_t bytes) {
    const auto found = std::find_if(items_.begin() + static_cast<std::ptrdiff_t>(head_), items_.end(),
                                    [&buffer](const Item& item) { return item.held && item.buffer == buffer; });
    if (found == items_.end()) return false;
    bytes_ = bytes_ - found->bytes + bytes;
    if (found->credit_bytes == 0) creditless_bytes_ = creditless_bytes_ - found->bytes + bytes;
    *found = Item{std::move(form), bytes, found->credit_bytes, found->overhead_bytes, false};
    return true;
  }

  /// Calls `show(const Buffer&)` for the next buffers: at least one, then at most so many and so large. Not while one
  /// is in flight.
  template <typename Show>
  void next(std::size_t buffers_max, std::size_t bytes_max, Show&& show) const {
    std::size_t buffers = 0;
    std::size_t bytes = 0;
    for (std::size_t at = head_; at < items_.size() && !items_[at].held; ++at) {
      const Item& item = items_[at];
      bytes += item.bytes;
      if (buffers > 0 && (buffers >= buffers_max || bytes > bytes_max)) break;
      ++buffers;
      show(item.buffer);
    }
  }

  /// Removes the buffers that `bytes` of what next() showed cover. Returns how many bytes of the following buffer were
  /// sent, too.
  std::size_t sent(std::size_t bytes) {
    while (head_ < items_.size() && bytes >= items_[head_].bytes) {
      Item& item = items_[head_++];
      bytes -= item.bytes;
      drop_overhead(item);
      count_sent(item.bytes, item.credit_bytes);
      item.buffer = Buffer{};
    }
    compact();
    return bytes;
  }

  /// Takes the next buffer out. It is in flight until in_flight_sent().
  Buffer take() {
    Item& item = items_[head_++];
    drop_overhead(item);
    in_flight_bytes_ = item.bytes;
    in_flight_credit_ = item.credit_bytes;
    in_flight_ = true;
    Buffer buffer = std::move(item.buffer);
    compact();
    return buffer;
  }

  void in_flight_sent() {
    if (std::exchange(in_flight_, false)) count_sent(in_flight_bytes_, in_flight_credit_);
  }

  /// Drops what waits. What is in flight stays.
  void clear() {
    while (head_ < items_.size()) {
      const Item& item = items_[head_++];
      drop_overhead(item);
      bytes_ -= item.bytes;
      if (item.credit_bytes == 0) creditless_bytes_ -= item.bytes;
    }
    compact();
  }

  /// The credit of what was sent since the last call.
  std::size_t take_credit() {
    return std::exchange(credit_, 0);
  }

  std::size_t credit() const {
    return credit_;
  }
  /// next() has something to show.
  bool waiting() const {
    return head_ < items_.size() && !items_[head_].held;
  }
  bool in_flight() const {
    return in_flight_;
  }
  bool empty() const {
    return head_ == items_.size() && !in_flight();
  }
  /// Unsent bytes, waiting and in flight.
  std::size_t bytes() const {
    return bytes_;
  }
  /// The part of bytes() without credit, and the overhead of those buffers.
  std::size_t creditless_bytes() const {
    return creditless_bytes_;
  }

 private:
  struct Item {
    Buffer buffer;
    std::size_t bytes;
    std::size_t credit_bytes;
    std::uint32_t overhead_bytes;
    bool held;
  };

  // An idle connection keeps room for so many items.
  static constexpr std::size_t kIdleItems = 16;

  void drop_overhead(const Item& item) {
    if (item.credit_bytes == 0) creditless_bytes_ -= item.overhead_bytes;
  }

  void count_sent(std::size_t bytes, std::size_t credit_bytes) {
    bytes_ -= bytes;
    if (credit_bytes == 0) creditless_bytes_ -= bytes;
    credit_ += credit_bytes;
  }

  void compact() {
    if (head_ == items_.size()) {
      if (items_.capacity() > kIdleItems) {
        std::vector<Item>().swap(items_);
      } else {
        items_.clear();
      }
      head_ = 0;
    } else if (head_ >= 256 && head_ * 2 > items_.size()) {
      items_.erase(items_.begin(), items_.begin() + static_cast<std::ptrdiff_t>(head_));
      head_ = 0;
    }
  }

  std::vector<Item> items_;
  std::size_t head_ = 0;
  std::size_t bytes_ = 0;
  std::size_t creditless_bytes_ = 0;
  std::size_t in_flight_bytes_ = 0;
  std::size_t in_flight_credit_ = 0;
  std::size_t credit_ = 0;
  bool in_flight_ = false;
};

}  // namespace inkmesh::server
