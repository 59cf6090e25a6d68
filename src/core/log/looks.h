// Schedules of channels: each has a time at which it is looked at next. So channels without anything to do cost nothing.
#pragma once

#include <set>
#include <utility>
#include <vector>

#include "core/log/channel_log.h"
#include "inkmesh/types.h"

namespace inkmesh::core {

class Looks {
 public:
  /// Plans a look at `ms`, unless an earlier one is planned. `planned_ms` belongs to the channel: the time of its look,
  /// 0 without one.
  void plan(ChannelLog& log, MonotonicMs& planned_ms, MonotonicMs ms) {
    if (planned_ms != 0 && planned_ms <= ms) return;
    cancel(log, planned_ms);
    planned_ms = ms;
    looks_.emplace(ms, &log);
  }
  void cancel(ChannelLog& log, MonotonicMs& planned_ms) {
    if (planned_ms != 0) looks_.erase({std::exchange(planned_ms, 0), &log});
  }
  /// All channels with a planned look.
  std::vector<ChannelLog*> all() const {
    std::vector<ChannelLog*> all;
    all.reserve(looks_.size());
    for (const auto& [ms, log] : looks_)
      all.push_back(log);
    return all;
  }
  std::size_t size() const {
    return looks_.size();
  }
  /// Calls `visit(log)` for the next channels, at most `max`.
  template <typename Visit>
  void visit_first(std::size_t max, Visit&& visit) const {
    for (auto it = looks_.begin(); it != looks_.end() && max > 0; ++it, --max)
      visit(*it->second);
  }
  bool due(MonotonicMs now_ms) const {
    return !looks_.empty() && looks_.begin()->first <= now_ms;
  }
  /// The channel whose look is due, the longest first; null: none is. The caller sets its `planned_ms` to 0.
  ChannelLog* take_due(MonotonicMs now_ms) {
    if (!due(now_ms)) return nullptr;
    ChannelLog* const log = looks_.begin()->second;
    looks_.erase(looks_.begin());
    return log;
  }

 private:
  std::set<std::pair<MonotonicMs, ChannelRef>> looks_;
};

/// The same for looks that may be days away, in WitnessedTime::ms(). Only those up to `near_ms` keep their channel in memory. The
/// others are in its Upkeep, and the store has them while the channel is at rest (due_channels.h).
class DistantLooks {
 public:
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
    looks_.erase({std::exchange(log.upkeep.*planned_ms_, 0), &log});
  }
  /// The channel's look may be near by now.
  void review(ChannelLog& log, std::uint64_t near_ms) {
    const std::uint64_t planned_ms = log.upkeep.*planned_ms_;
    if (planned_ms != 0 && planned_ms <= near_ms) looks_.emplace(planned_ms, &log);
  }
  /// The near ones.
  std::size_t size() const {
    return looks_.size();
  }
  bool due(std::uint64_t now_ms) const {
    return !looks_.empty() && looks_.begin()->first <= now_ms;
  }
  /// The channel whose look is due, the longest first; null: none is.
  ChannelLog* take_due(std::uint64_t now_ms) {
    if (!due(now_ms)) return nullptr;
    ChannelLog* const log = looks_.begin()->second;
    cancel(*log);
    return log;
  }

 private:
  std::uint64_t Upkeep::*const planned_ms_;
  std::set<std::pair<std::uint64_t, ChannelRef>> looks_;
};

}  // namespace inkmesh::core
