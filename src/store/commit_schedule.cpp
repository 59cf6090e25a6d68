#include "store/commit_schedule.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/clock.h"

namespace inkmesh::store {
namespace {

/// With the time of a commit on an SSD, a steady stream is flushed every 1.5 ms.
constexpr std::uint64_t kPauseUsMin = 1'250;
constexpr std::uint64_t kPauseUsMax = 10'000;
/// The disk decides, too: a pause is at least as long as the commit, and at most so many times as long.
constexpr std::uint64_t kPauseFactor = 24;
/// Idle time pays for later pauses, so rare strokes and short bursts are committed at once.
constexpr std::uint64_t kIdleUsSavedMax = 160'000;
constexpr std::uint64_t kIdleUsPerSaved = 4;
constexpr int kPausesOfCopies = 3;

}  // namespace

CommitSchedule::CommitSchedule(std::chrono::milliseconds interval)
    : interval_(interval), pace_(kIdleUsSavedMax, kIdleUsPerSaved) {}

std::size_t& CommitSchedule::waiting(AwaitedBy awaited_by) {
  return waiting_.at(static_cast<std::size_t>(awaited_by));
}

std::size_t CommitSchedule::waiting(AwaitedBy awaited_by) const {
  return waiting_.at(static_cast<std::size_t>(awaited_by));
}

void CommitSchedule::take(AwaitedBy awaited_by) {
  --waiting(awaited_by);
  if (awaited_by == AwaitedBy::subscribers) subscribers_waited_ = true;
}

void CommitSchedule::on_committed(Time began, Time ended) {
  if (has_interval()) {
    pause_ends_ = began + interval_;
    return;
  }
  const std::uint64_t took_us = in_us(ended - began);
  const std::uint64_t now_us = in_us(ended.time_since_epoch());
  const std::uint64_t wanted_us = pace_.pause_us(now_us, kPauseUsMin, kPauseUsMax);
  pace_.begin(now_us, std::min(std::clamp(wanted_us, took_us, took_us * kPauseFactor), kPauseUsMax));
  const std::chrono::microseconds pause(pace_.wait_us(now_us));
  pause_ends_ = ended + pause;
  copies_due_ = std::exchange(subscribers_waited_, false)
                    ? ended + std::min<std::chrono::microseconds>(kPausesOfCopies * pause, kSpareWait)
                    : pause_ends_;
  if (waiting(AwaitedBy::nobody) == 0) spares_due_ = ended + kSpareWait;
}

CommitSchedule::Time CommitSchedule::due() const {
  const bool spares_wait = waiting(AwaitedBy::nobody) != 0;
  const bool copies_wait = waiting(AwaitedBy::author) != 0;
  if (waiting(AwaitedBy::subscribers) != 0) return pause_ends_;
  if (!copies_wait && !spares_wait) return Time::max();
  if (has_interval()) return pause_ends_;
  return std::max(pause_ends_,
                  std::min(copies_wait ? copies_due_ : Time::max(), spares_wait ? spares_due_ : Time::max()));
}

CommitSchedule::Time CommitSchedule::wake_at(Time now) const {
  Time next = due();
  for (const Time possible : {pause_ends_, copies_due_, spares_due_}) {
    if (possible > now) next = std::min(next, possible);
  }
  return next;
}

}  // namespace inkmesh::store
