// Schedules of channels: each has a time at which it is looked at next. So channels without anything to do cost nothing.
#pragma once

#include <utility>
#include <vector>

#include "base/deadline_queue.h"
#include "core/log/channel_log.h"
#include "inkmesh/types.h"

namespace inkmesh::core {

class Looks : DeadlineQueue<ChannelRef> {
 public:
  using DeadlineQueue::due;
  using DeadlineQueue::size;

  /// Plans a look at `ms`, unless an earlier one is planned. `planned_ms` belongs to the channel: the time of its look,
  /// 0 without one.
  void plan(ChannelLog& log, MonotonicMs& planned_ms, MonotonicMs ms) {
    if (planned_ms != 0 && planned_ms <= ms) return;
    cancel(log, planned_ms);
    planned_ms = ms;
    add(ms, &log);
  }
  void cancel(ChannelLog& log, MonotonicMs& planned_ms) {
    if (planned_ms != 0) remove(std::exchange(planned_ms, 0), &log);
  }
  /// All channels with a planned look.
  std::vector<ChannelLog*> all() const {
    std::vector<ChannelLog*> all;
    all.reserve(size());
    visit_first(size(), [&all](ChannelLog& log) { all.push_back(&log); });
    return all;
  }
  /// Calls `visit(log)` for the next channels, at most `max`.
  template <typename Visit>
  void visit_first(std::size_t max, Visit&& visit) const {
    DeadlineQueue::visit_first(max, [&visit](const ChannelRef& log) { visit(*log); });
  }
  /// The channel whose look is due, the longest first; null: none is. The caller sets its `planned_ms` to 0.
  ChannelLog* take_due(MonotonicMs now_ms) {
    const std::optional<ChannelRef> log = DeadlineQueue::take_due(now_ms);
    return log ? static_cast<ChannelLog*>(*log) : nullptr;
  }
};

/// The same for looks that may be days away, in WitnessedTime::ms(). Only those up to `near_ms` keep their channel in memory. The
/// others are in its Upkeep, and the store has them while the channel is at rest (due_channels.h).
class DistantLooks : DeadlineQueue<ChannelRef> {
 public:
  // Of the near ones.
  using DeadlineQueue::due;
  using DeadlineQueue::size;

  /// `planned_ms`: the time of a channel's look, 0 without one.
  explicit DistantLooks(std::uint64_t Upkeep::*planned_ms) : planned_ms_(planned_ms) {}

  /// Plans a look at `ms`, unless an earlier one is planned.
  void plan(ChannelLog& log, std::uint64_t ms, std::uint64_t near_ms) {
    const std::uint64_t planned_ms = log.upkeep.*planned_ms_;
    if (planned_ms != 0 && planned_ms <= ms) return;
    cancel(log);
    log.upkeep.*planned_ms_ = ms;
    review(log, near_ms);
  }
  void cancel(ChannelLog& log) {
    remove(std::exchange(log.upkeep.*planned_ms_, 0), &log);
  }
  /// The channel's look may be near by now.
  void review(ChannelLog& log, std::uint64_t near_ms) {
    const std::uint64_t planned_ms = log.upkeep.*planned_ms_;
    if (planned_ms != 0 && planned_ms <= near_ms) add(planned_ms, &log);
  }
  /// The channel whose look is due, the longest first; null: none is.
  ChannelLog* take_due(std::uint64_t now_ms) {
    const std::optional<ChannelRef> log = DeadlineQueue::take_due(now_ms);
    if (!log) return nullptr;
    (*log)->upkeep.*planned_ms_ = 0;
    return *log;
  }

 private:
  std::uint64_t Upkeep::*const planned_ms_;
};

}  // namespace inkmesh::core
