#include "core/clients/disk_health.h"

#include <algorithm>

#include "base/text.h"
#include "core/cluster/timing.h"
#include "inkmesh/problem_codes.h"

namespace inkmesh::core {
namespace {

/// A longer pause between two ticks was the process's own.
constexpr MonotonicMs kTickPauseMaxMs = 4 * kTickMs;

/// A disk is slow after kSlowWrites such writes within kSlowWritesMs, and until kWellMs have passed without one.
constexpr MonotonicMs kSlowWriteMs = 300;
constexpr std::size_t kSlowWrites = 5;
constexpr MonotonicMs kSlowWritesMs = 15'000;

constexpr MonotonicMs kWriteHangsMs = 2000;
/// Some commits need several flushes, which a disk that is known to be slow takes longer for.
constexpr MonotonicMs kSlowWriteHangsMs = 5000;
constexpr MonotonicMs kReadHangsMs = 5000;
/// Clients do not wait for a checkpoint until the write-ahead log is full.
constexpr MonotonicMs kUpkeepHangsMs = 30'000;
/// A shorter write ends a stall.
constexpr MonotonicMs kQuickWriteMs = 1000;
static_assert(kWriteHangsMs < kFaultLastsMs, "idle peers test their disks before this node sends them its clients");

/// A stall within this time after the last one is a relapse. Each doubles the probation.
constexpr MonotonicMs kRelapseMs = 3 * kMinuteMs;
constexpr MonotonicMs kProbationMaxMs = kMinuteMs;

/// The time without a write after which the disk is tested: usually, and while it or a peer is in doubt.
constexpr MonotonicMs kTestWriteMs = 10'000;
constexpr MonotonicMs kTestWriteSoonMs = kHeartbeatMs;

}  // namespace

std::optional<MonotonicMs> DiskHealth::Operations::follow(std::uint64_t now_count, MonotonicMs passed_ms) {
  const std::uint64_t before = std::exchange(count, now_count);
  if (before / 2 != count / 2) return std::exchange(waited_ms, 0);
  if (before == count && is_running()) waited_ms += passed_ms;
  return std::nullopt;
}

void DiskHealth::tick(const DiskProgress& progress, bool is_peer_unfit) {
  if (tick_ms_ == 0) tick_ms_ = written_ms_ = turn_.ms();
  const MonotonicMs passed_ms = std::min(turn_.ms() - std::exchange(tick_ms_, turn_.ms()), kTickPauseMaxMs);
  if (const auto took_ms = writes_.follow(progress.writes, passed_ms)) note_write(*took_ms);
  for (std::size_t thread = 0; thread < reads_.size(); ++thread)
    reads_[thread].follow(progress.reads[thread], passed_ms);
  upkeep_.follow(progress.upkeep, passed_ms);
  judge_speed();
  judge_stall();
  log_state();
  plan_test_write(is_peer_unfit);
}

void DiskHealth::note_write(MonotonicMs took_ms) {
  written_ms_ = tick_ms_;
  if (took_ms < kQuickWriteMs) has_write_hung_ = false;
  if (took_ms < kSlowWriteMs) return;
  // On average it began half a tick before it was first seen, and ended half a tick after it was last seen.
  slow_write_ms_ = took_ms + kTickMs;
  if (slow_writes_.size() == kSlowWrites) slow_writes_.pop_front();
  slow_writes_.push_back(tick_ms_);
  if (slow_writes_.size() == kSlowWrites && tick_ms_ <= slow_writes_.front() + kSlowWritesMs) is_slow_ = true;
}

void DiskHealth::judge_speed() {
  // Only a quick write shows that the disk has recovered.
  if (slow_writes_.empty() || written_ms_ < slow_writes_.back() + kWellMs) return;
  slow_writes_.clear();
  is_slow_ = false;
}

MonotonicMs DiskHealth::longest_read_ms() const {
  MonotonicMs longest_ms = 0;
  for (const Operations& reads : reads_)
    longest_ms = std::max(longest_ms, reads.waited_ms);
  return longest_ms;
}

void DiskHealth::judge_stall() {
  if (writes_.waited_ms >= (is_slow_ ? kSlowWriteHangsMs : kWriteHangsMs)) has_write_hung_ = true;
  const bool stalls = has_write_hung_ || longest_read_ms() >= kReadHangsMs || upkeep_.waited_ms >= kUpkeepHangsMs;
  if (stalls == is_stalled()) return;
  const MonotonicMs since_ms = std::exchange(stalled_since_ms_, stalls ? tick_ms_ : 0);
  if (stalls || tick_ms_ < since_ms + kFaultLastsMs) return;
  const bool is_relapse = recovered_ms_ != 0 && since_ms < recovered_ms_ + kRelapseMs;
  probation_ms_ = is_relapse ? std::clamp(2 * probation_ms_, kWellMs, kProbationMaxMs) : 0;
  recovered_ms_ = tick_ms_;
}

DiskStatus::State DiskHealth::state() const {
  if (is_stalled() || tick_ms_ < recovered_ms_ + probation_ms_) return DiskStatus::State::hanging;
  return is_slow_ ? DiskStatus::State::slow : DiskStatus::State::well;
}

std::optional<Problem> DiskHealth::fault() const {
  if (state() != DiskStatus::State::hanging) return std::nullopt;
  return Problem{ProblemCode::disk_hangs, "disk: it hangs, so strokes cannot be stored"};
}

DiskStatus DiskHealth::status() const {
  return {state(), path_, std::max({writes_.waited_ms, longest_read_ms(), upkeep_.waited_ms}), slow_write_ms_};
}

void DiskHealth::log_state() {
  const DiskStatus::State now = state();
  const bool is_due = now != DiskStatus::State::well && tick_ms_ >= logged_ms_ + kLogAgainMs;
  if (std::exchange(logged_, now) == now && !is_due) return;
  logged_ms_ = tick_ms_;
  const std::string disk = "the disk with the store " + path_;
  switch (now) {
    case DiskStatus::State::hanging:
      return turn_.log_repeated(Severity::warning, "disk hangs",
                                disk +
                                    " hangs: this node stores no strokes until it answers. Check the disk, and "
                                    "the kernel's log (dmesg)");
    case DiskStatus::State::slow:
      return turn_.log_repeated(Severity::warning, "disk slow",
                                disk + " is slow: a write takes about " + tenths_of_seconds(slow_write_ms_) +
                                    ", and this node's clients wait for each. Check the disk and its load (iostat -x)");
    case DiskStatus::State::well:
      return turn_.log_repeated(Severity::info, "disk well", disk + " works normally again");
  }
}

void DiskHealth::plan_test_write(bool is_peer_unfit) {
  const bool is_in_doubt = is_peer_unfit || !slow_writes_.empty() || state() != DiskStatus::State::well;
  const MonotonicMs due_ms =
      std::max(written_ms_, tested_ms_.value_or(0)) + (is_in_doubt ? kTestWriteSoonMs : kTestWriteMs);
  if (!writes_.is_running() && tick_ms_ >= due_ms) tested_ms_ = tick_ms_;
}

}  // namespace inkmesh::core
