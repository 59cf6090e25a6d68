#include "core/log/witnessed_time.h"

#include <algorithm>
#include <sstream>

#include "core/cluster/timing.h"
#include "model/witnessed_entry.h"

namespace inkmesh::core {
namespace {

/// They fit into a meta entry.
constexpr std::size_t kSpansMax = 50;
constexpr MonotonicMs kSaveMs = 3'600'000;
constexpr std::int64_t kDay = 1440;
/// Strokes count as so much younger: they may arrive later than their time, and the last minutes of a process that was killed are
/// not in the record.
constexpr std::int64_t kLate = 60;
/// A span that would make strokes younger by more than this does not grow: a new one begins.
constexpr std::int64_t kLateMax = 3 * kLate;
/// Where a new record begins: after the longest `history_days`, so that removed strokes from an older store have a time here.
constexpr std::int64_t kFirstMinute = 36'500 * kDay;

}  // namespace

WitnessedTime::WitnessedTime(Turn& turn, const std::map<std::string, std::string>& notes)
    : turn_(turn), witnessed_ms_(kFirstMinute * kMinuteMs) {
  const auto note = notes.find(kWitnessedEntry);
  if (note == notes.end()) return;
  std::istringstream words(note->second);
  Minutes witnessed = 0;
  if (!(words >> witnessed) || witnessed < 0) return;
  witnessed_ms_ = static_cast<MonotonicMs>(witnessed) * kMinuteMs;
  Span span;
  for (std::string kind; words >> kind >> span.first >> span.last >> span.came;) {
    span.is_even = kind == "even";
    if (spans_.size() < kSpansMax) spans_.push_back(span);
  }
}

void WitnessedTime::begin() {
  began_ms_ = saved_ms_ = turn_.ms();
  // The first stroke need not wait for the record.
  came(turn_.now().wall_us);
}

/// A record from before release 1.0.0 began at 0, and that of a restored backup counts from 1970. Neither can reach kFirstMinute.
WitnessedTime::Minutes WitnessedTime::recorded() const {
  return now() >= kFirstMinute ? now() - kFirstMinute : now();
}

WitnessedTime::Minutes WitnessedTime::now() const {
  return static_cast<Minutes>((witnessed_ms_ + turn_.ms() - began_ms_) / kMinuteMs);
}

void WitnessedTime::tick() {
  known_first_ = 1;
  known_last_ = 0;
  if (turn_.ms() >= saved_ms_ + kSaveMs) save();
}

void WitnessedTime::save() {
  saved_ms_ = turn_.ms();
  std::string text = std::to_string(now());
  for (const Span& span : spans_) {
    text += (span.is_even ? " even " : " late ") + std::to_string(span.first) + ' ' + std::to_string(span.last) + ' ' +
            std::to_string(span.came);
  }
  turn_.emit(MetaEntry{kWitnessedEntry, std::move(text)});
}

// ---- strokes come ---------------------------------------------------------------------------------------------------

WitnessedTime::Minutes WitnessedTime::came(const Span& span, Minutes minute) {
  return span.is_even ? span.came - (span.last - minute) : span.came;
}

/// True if the span covers a stroke with that time which comes now, or does so after it has grown.
bool WitnessedTime::extend(Span& span, Minutes minute) const {
  const Minutes late = came(span, minute) - now();
  if (minute < span.first || late < 0) return false;
  if (minute <= span.last) return true;
  if (!span.is_even || late > kLateMax) return false;
  // A day ahead: the record need not be stored with each stroke.
  span.came += minute + kDay - span.last;
  span.last = minute + kDay;
  return true;
}

void WitnessedTime::add(Minutes minute) {
  const auto covers = [&](const Span& span) {
    return minute >= span.first && minute <= span.last && came(span, minute) >= now();
  };
  const auto wall = static_cast<Minutes>(turn_.now().wall_us / kMinuteUs);
  if (std::none_of(spans_.begin(), spans_.end(), covers)) {
    const bool is_late = minute + kLate < wall;
    const bool grown =
        !is_late && std::any_of(spans_.begin(), spans_.end(), [&](Span& span) { return extend(span, minute); });
    const auto late = std::find_if(spans_.begin(), spans_.end(),
                                   [&](const Span& span) { return !span.is_even && span.came >= now(); });
    if (is_late && late != spans_.end()) {
      // It at least doubles: a node that is refilled gets strokes of all times, and stores the record a few times only.
      const Minutes more = std::max<Minutes>(late->last - late->first, kDay);
      if (minute < late->first) late->first = std::min(minute, late->first - more);
      if (minute > late->last) late->last = std::max(minute, std::min(late->last + more, wall));
    } else if (!grown) {
      if (spans_.size() == kSpansMax) join_oldest();
      spans_.push_back(is_late ? Span{minute - kLate, minute + kLate, now() + kDay, false}
                               : Span{minute - kLate, minute + kDay, now() + kLate + kDay, true});
    }
    save();
  }
  known_first_ = known_last_ = minute;
}

/// Those that came first. Together they count as late as the later one.
void WitnessedTime::join_oldest() {
  std::sort(spans_.begin(), spans_.end(), [](const Span& a, const Span& b) { return a.came < b.came; });
  Span& joined = spans_[1];
  joined = {std::min(joined.first, spans_[0].first), std::max(joined.last, spans_[0].last), joined.came, false};
  spans_.erase(spans_.begin());
}

// ---- the age of strokes ---------------------------------------------------------------------------------------------

TimeUs WitnessedTime::older_than(std::uint32_t days) const {
  const Minutes age = days * kDay;
  const Minutes came_before = now() - age;
  // Strokes without a span came when the record began, or before.
  if (recorded() < age) return 0;
  auto before = static_cast<Minutes>(turn_.now().wall_us / kMinuteUs) - age;
  for (const Span& span : spans_) {
    if (span.came <= came_before) continue;
    // The first time in the span that is not old enough.
    before = std::min(before, std::max(span.first, span.is_even ? span.last - (span.came - came_before) : span.first));
  }
  return before <= 0 ? 0 : static_cast<TimeUs>(before) * kMinuteUs;
}

MonotonicMs WitnessedTime::ms_until_older(TimeUs ts, std::uint32_t days) const {
  const Minutes age = days * kDay;
  const auto minute = static_cast<Minutes>(ts / kMinuteUs);
  Minutes wait = std::max(minute + age - static_cast<Minutes>(turn_.now().wall_us / kMinuteUs), age - recorded());
  for (const Span& span : spans_) {
    if (span.first <= minute) wait = std::max(wait, came(span, std::min(minute, span.last)) + age - now());
  }
  return static_cast<MonotonicMs>(std::max<Minutes>(wait, 0) + 1) * kMinuteMs;
}

}  // namespace inkmesh::core
