// When to check the deadlines of which connection: one coarse timer for all, instead of one for each.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "inkmesh/types.h"

namespace inkmesh::server {

/// Entries are never removed. The caller remembers the tick of a connection's latest entry and ignores others.
class TimerWheel {
 public:
  static constexpr MonotonicMs kTickMs = 50;

  explicit TimerWheel(MonotonicMs now_ms) : tick_(now_ms / kTickMs) {}

  /// The first tick that is not before this time.
  static std::uint64_t tick_of(MonotonicMs due_ms) {
    return (due_ms + kTickMs - 1) / kTickMs;
  }

  /// Adds an entry for `due_ms`, or for about 50 s from now if that comes first. Returns its tick.
  std::uint64_t add(ConnId conn, MonotonicMs due_ms) {
    const std::uint64_t due = std::clamp(tick_of(due_ms), tick_ + 1, tick_ + kSlots - 1);
    slots_[due % kSlots].push_back(Entry{conn, due});
    return due;
  }

  /// Calls `on_due(conn, tick)` for each entry that is due. It may add().
  template <typename OnDue>
  void advance(MonotonicMs now_ms, OnDue&& on_due) {
    const std::uint64_t until = now_ms / kTickMs;
    while (tick_ < until) {
      ++tick_;
      due_.clear();
      due_.swap(slots_[tick_ % kSlots]);
      for (const Entry& entry : due_)
        on_due(entry.conn, entry.tick);
    }
  }

 private:
  static constexpr std::uint64_t kSlots = 1024;
  struct Entry {
    ConnId conn;
    std::uint64_t tick;
  };

  std::uint64_t tick_;
  std::array<std::vector<Entry>, kSlots> slots_;
  std::vector<Entry> due_;
};

}  // namespace inkmesh::server
