#include "node/status/disk_watch.h"

#include <sstream>
#include <utility>

namespace inkmesh::node {
namespace {

constexpr const char* kDiskWatchEntry = "disk watch";

}  // namespace

DiskWatch::DiskWatch(const std::map<std::string, std::string>& meta) {
  const auto entry = meta.find(kDiskWatchEntry);
  if (entry == meta.end()) return;
  std::istringstream text(entry->second);
  text >> uptime_ms_ >> repairs_ >> has_damage_ >> scrub_end_us_ >> scrub_uptime_ms_ >> history_trimmed_us_;
  trends_.read(text);
  // The core's list of damaged records has ended with the last process.
  needs_scrub_ = has_damage_;
}

MetaEntry DiskWatch::entry() const {
  std::ostringstream text;
  text << uptime_ms_ << ' ' << repairs_ << ' ' << has_damage_ << ' ' << scrub_end_us_ << ' ' << scrub_uptime_ms_ << ' '
       << history_trimmed_us_;
  trends_.write(text);
  return {kDiskWatchEntry, text.str()};
}

void DiskWatch::begin(const Snapshot& now, MonotonicMs now_ms) {
  updated_ms_ = now_ms;
  const ResyncReason reason = now.core.resync_reason;
  // A copy is on another disk, for all that the node knows. That is how operators replace a failing one.
  if (now.core.needs_resync && (reason == ResyncReason::copied || reason == ResyncReason::restored)) {
    trends_ = {};
    is_changed_ = uptime_ms_ != 0 || repairs_ != 0;
    repairs_ = 0;
  }
  trends_.resume(uptime_ms_, room_of(now.store), repairs_);
  next_sample_ms_ = uptime_ms_ + Trends::kSampleMs;
}

DiskWatch::Duties DiskWatch::update(Snapshot& now, MonotonicMs now_ms) {
  if (!updated_ms_) begin(now, now_ms);
  uptime_ms_ += now_ms - std::exchange(updated_ms_, now_ms).value_or(now_ms);
  const std::uint64_t new_repairs = now.core.repairs - std::exchange(core_repairs_, now.core.repairs);
  repairs_ += new_repairs;
  if (std::exchange(scrub_end_us_, now.verify.whole_us) != now.verify.whole_us) scrub_uptime_ms_ = uptime_ms_;
  if (uptime_ms_ >= next_sample_ms_) {
    next_sample_ms_ = uptime_ms_ + Trends::kSampleMs;
    trends_.note(uptime_ms_, room_of(now.store), repairs_);
    is_changed_ = true;
  }
  Duties duties;
  duties.scrubs = watch_damage(now);

  now.store_full_in_s = trends_.full_in_s();
  now.repairs_in_week = trends_.repairs_in_week(repairs_);
  now.unscrubbed_s = (uptime_ms_ - scrub_uptime_ms_) / 1000;
  now.has_unlisted_damage = needs_scrub_ || is_scrubbing_;
  now.history_trimmed_us = history_trimmed_us_;
  if (std::exchange(is_changed_, false) || new_repairs != 0) duties.entry = entry();
  return duties;
}

bool DiskWatch::watch_damage(const Snapshot& now) {
  const CoreStatus& core = now.core;
  if (std::exchange(core_overflows_, core.damage_overflows) != core.damage_overflows) needs_scrub_ = true;
  is_scrubbing_ = is_scrubbing_ && now.verify.asked;
  // A running scrub may be past the damage, and a full list would overflow again.
  const bool begins = needs_scrub_ && !now.verify.asked && core.damaged_records == 0;
  if (begins) is_scrubbing_ = std::exchange(needs_scrub_, false);
  const bool has_damage = needs_scrub_ || is_scrubbing_ || core.damaged_records != 0;
  if (std::exchange(has_damage_, has_damage) != has_damage) is_changed_ = true;
  return begins;
}

}  // namespace inkmesh::node
