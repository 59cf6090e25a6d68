#include "core/cluster/clocks.h"

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include "core/cluster/timing.h"

namespace inkmesh::core {

void Clocks::note_time(NodeIx peer, TimeUs wall_us) {
  const auto theirs = static_cast<std::int64_t>(wall_us);
  const auto ours = static_cast<std::int64_t>(turn_.now().wall_us);
  const auto transit_ms = static_cast<std::int64_t>(membership_.round_trip_ms(peer) / 2);
  offsets_[peer] = Offset{(theirs - ours) / 1000 + transit_ms, membership_.session(peer), wall_us, turn_.ms()};
  lead_sessions_ = 0;
}

std::optional<std::int64_t> Clocks::offset_ms(NodeIx peer) const {
  const std::optional<Offset>& offset = offsets_[peer];
  return offset && offset->session >= membership_.process_began(peer) ? std::optional(offset->ms) : std::nullopt;
}

TimeUs Clocks::earliest_time(NodeIx peer) const {
  TimeUs time_us = turn_.now().wall_us;
  if (offset_ms(peer)) {
    // By the monotonic clock, because our wall clock may have been set since the heartbeat.
    const TimeUs theirs_us = offsets_[peer]->sent_us + (turn_.ms() - offsets_[peer]->heard_ms) * 1000;
    // A clock that is further ahead is about to be corrected, and numbers no strokes until then.
    time_us = std::min(theirs_us, time_us + TimeUs{kClockOffsetMaxMs} * 1000);
  }
  // The monotonic clock is rounded to milliseconds.
  return time_us - std::min<TimeUs>(time_us, 1000);
}

/// Two nodes alone cannot tell which clock is wrong: each takes its own for right.
std::int64_t Clocks::middle_ms(std::int64_t of) const {
  std::vector<std::int64_t> offsets{0};
  for (const NodeIx node : cluster_.peers()) {
    const std::optional<std::int64_t> offset = offset_ms(node);
    if (offset && membership_.up(node)) offsets.push_back(*offset);
  }
  std::sort(offsets.begin(), offsets.end());
  const std::int64_t low = offsets[(offsets.size() - 1) / 2];
  const std::int64_t high = offsets[offsets.size() / 2];
  return std::abs(low - of) < std::abs(high - of) ? low : high;
}

std::int64_t Clocks::lead_ms() const {
  if (lead_sessions_ == membership_.sessions()) return lead_ms_;
  lead_sessions_ = membership_.sessions();
  return lead_ms_ = -middle_ms(0);
}

bool Clocks::is_wrong(NodeIx peer) const {
  const std::optional<std::int64_t> theirs = offset_ms(peer);
  return theirs && std::abs(*theirs - middle_ms(*theirs)) > kClockOffsetMaxMs;
}

std::string Clocks::error() const {
  return std::to_string(std::abs(lead_ms()) / 1000) + " s off the median of all nodes";
}

void Clocks::tick() {
  if (is_wrong() == is_logged_) return;
  is_logged_ = !is_logged_;
  if (is_logged_) {
    turn_.log_repeated(Severity::error, "clock",
                       "this node's clock is " + error() + ": it accepts no publishes until the clock is corrected");
  } else {
    turn_.log_repeated(Severity::info, "clock", "this node's clock is right again: publishes are accepted");
  }
}

// ---- strokes from the future ----------------------------------------------------------------------------------------

void Clocks::holds(const Origin& origin, TimeUs ts) {
  const std::string_view node = node_of(origin);
  auto known = furthest_.find(node);
  if (known == furthest_.end()) {
    if (furthest_.size() >= kFurthestMax) {
      const auto nearest = std::min_element(furthest_.begin(), furthest_.end(),
                                            [](const auto& a, const auto& b) { return a.second.ts < b.second.ts; });
      if (ts <= nearest->second.ts) return;
      furthest_.erase(nearest);
    }
    known = furthest_.emplace(node, Furthest{}).first;
  }
  known->second.ts = std::max(known->second.ts, ts);
}

void Clocks::ahead(const Origin& origin, TimeUs ts) {
  holds(origin, ts);
  const auto known = furthest_.find(node_of(origin));
  if (known == furthest_.end()) return;
  MonotonicMs& logged_ms = known->second.logged_ms;
  if (logged_ms != 0 && turn_.ms() < logged_ms + kLogAgainMs) return;
  logged_ms = turn_.ms();
  turn_.log(Severity::error,
            "strokes of " + origin + " have times more than a day ahead (" + std::to_string(ahead_ms(ts) / 3'600'000) +
                " hours): that node's clock was wrong. The strokes are kept, and are painted over newer "
                "ones until that time has come");
}

std::uint64_t Clocks::ahead_ms(TimeUs ts) const {
  const TimeUs wall_us = turn_.now().wall_us;
  return ts > wall_us + kTsLeadMaxUs ? (ts - wall_us) / 1000 : 0;
}

std::vector<StrokesAhead> Clocks::strokes_ahead() const {
  std::vector<StrokesAhead> all;
  for (const auto& [node, furthest] : furthest_) {
    const std::uint64_t ms = ahead_ms(furthest.ts);
    if (ms != 0) all.push_back({node, ms});
  }
  return all;
}

}  // namespace inkmesh::core
