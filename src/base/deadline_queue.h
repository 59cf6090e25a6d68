// Keys in the order of their deadlines, so that keys with nothing to do cost no time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <utility>

namespace inkmesh {

constexpr std::uint64_t kNoDeadline = std::numeric_limits<std::uint64_t>::max();

/// Times are milliseconds of any one clock. The caller remembers each key's deadline, usually beside the key, where it takes no search.
/// Keys with equal deadlines are in the order of `Key`.
template <typename Key>
class DeadlineQueue {
 public:
  /// Does nothing if the key has that deadline already.
  void add(std::uint64_t due_ms, const Key& key) {
    entries_.emplace(due_ms, key);
  }
  void remove(std::uint64_t due_ms, const Key& key) {
    entries_.erase({due_ms, key});
  }
  /// Removes and returns the key that has been due for the longest time. Nothing: none is due.
  std::optional<Key> take_due(std::uint64_t now_ms) {
    if (!due(now_ms)) return std::nullopt;
    return entries_.extract(entries_.begin()).value().second;
  }

  bool due(std::uint64_t now_ms) const {
    return !entries_.empty() && entries_.begin()->first <= now_ms;
  }
  std::uint64_t next_ms() const {
    return entries_.empty() ? kNoDeadline : entries_.begin()->first;
  }
  std::size_t size() const {
    return entries_.size();
  }
  /// Calls `visit(key)` for the next keys, at most `max`.
  template <typename Visit>
  void visit_first(std::size_t max, Visit&& visit) const {
    for (auto entry = entries_.begin(); entry != entries_.end() && max > 0; ++entry, --max)
      visit(entry->second);
  }

 private:
  std::set<std::pair<std::uint64_t, Key>> entries_;
};

}  // namespace inkmesh
