// When the writes that wait are committed. A commit costs about the same for one stroke as for twenty, and so do the frames that
// follow it. So a pause follows each commit (see Pace), and the strokes that arrive meanwhile share the next one.
//
//   awaited by     is committed
//   subscribers    at the end of the pause
//   author         the same. But after a commit that subscribers waited for, the next one of that kind is likely to follow. The copy
//                  waits for it, for up to three pauses
//   nobody         with any other write, or after 20 ms
//
// With durability async every write waits for the end of the interval instead.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>

#include "base/pace.h"
#include "inkmesh/effect.h"

namespace inkmesh::store {

/// Not thread-safe. Only the thread that commits may call on_committed(), because the pauses depend on how long it waits for a processor.
class CommitSchedule {
 public:
  using Time = std::chrono::steady_clock::time_point;

  /// `interval`: between the starts of two commits with durability async; 0 with sync.
  explicit CommitSchedule(std::chrono::milliseconds interval);

  bool has_interval() const {
    return interval_.count() > 0;
  }

  /// A write has arrived. `read_clock()` returns the Time, which only the first spare copy needs.
  template <typename ReadClock>
  void add(AwaitedBy awaited_by, ReadClock&& read_clock) {
    if (++waiting(awaited_by) == 1 && awaited_by == AwaitedBy::nobody && !has_interval())
      spares_due_ = read_clock() + kSpareWait;
  }
  /// A write is part of the commit that begins.
  void take(AwaitedBy awaited_by);
  void on_committed(Time began, Time ended);

  /// When the next commit begins. Time::max(): no write waits.
  Time due() const;
  /// When the committing thread should wake: at due(), or earlier if a write that arrives before could be due then. So a steady
  /// stream of writes wakes it once for each commit. Time::max(): only a new write wakes it.
  Time wake_at(Time now) const;

 private:
  static constexpr std::chrono::milliseconds kSpareWait{20};

  std::size_t& waiting(AwaitedBy awaited_by);
  std::size_t waiting(AwaitedBy awaited_by) const;

  const std::chrono::milliseconds interval_;
  Pace pace_;
  std::array<std::size_t, 3> waiting_ = {};  ///< writes, by AwaitedBy
  bool subscribers_waited_ = false;          ///< for the running commit
  Time pause_ends_;
  Time copies_due_;  ///< those that an author waits for
  Time spares_due_;  ///< while none waits: the earliest time at which one could be due
};

}  // namespace inkmesh::store
