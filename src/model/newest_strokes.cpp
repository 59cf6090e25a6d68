#include "model/newest_strokes.h"

#include <algorithm>
#include <iterator>

#include "base/reserved_names.h"
#include "model/removal_marks.h"

namespace inkmesh::core {
namespace {

/// An origin's pages double in size, because most origins have few of the newest strokes.
constexpr Seq kFirstPageNumbersMax = 128;
constexpr Seq kPageNumbersMax = 1024;

}  // namespace

std::size_t count_painted(const Strokes& entries, TimeUs since) {
  RangeSet::Entries named;
  for (const StrokePtr& entry : entries) {
    if (entry->removes == nullptr) continue;
    named.insert(named.end(), entry->removes->entries().begin(), entry->removes->entries().end());
  }
  const RangeSet removed(std::move(named));
  std::set<std::string> shapes;
  for (const StrokePtr& entry : entries) {
    if (!entry->data.empty() && entry->ts >= since && !removed.has(entry->origin, entry->seq))
      shapes.insert(shape_of(*entry));
  }
  return shapes.size();
}

NewestStrokes::NewestStrokes(const std::vector<Head>& heads, std::size_t count, TimeUs clock_error_us)
    : count_(count), clock_error_us_(clock_error_us) {
  logs_.reserve(heads.size());
  for (const Head& head : heads) {
    if (head.seq == 0) continue;
    const std::size_t index = logs_.size();
    Log& log = logs_.emplace_back();
    log.head = head;
    log.start = log.unread = head.seq;
    log.unread_ts = head.ts;
    log.page_numbers = std::min<Seq>(count, kFirstPageNumbersMax) + (head.has_removals ? kLookBehind : 0);
    newest_ts_ = std::max(newest_ts_, head.ts);
    walking_.insert(place_of(index));
    if (!head.has_removals) continue;
    log.unsearched = head.seq;
    log.horizon = head.ts + clock_error_us_;
    horizons_.emplace(log.horizon, index);
  }
  advance();
}

NewestStrokes::Start NewestStrokes::start() const {
  Cursor::Map seqs;
  Cursor::Map heads;
  for (const Log& log : logs_) {
    if (log.start != 0) seqs.emplace_back(log.head.origin, log.start);
    heads.emplace_back(log.head.origin, log.head.seq);
  }
  const bool has_enough = shapes_.size() >= count_;
  PaintingPlace before;
  if (has_enough && !seqs.empty())
    before = oldest_ ? PaintingPlace{oldest_->ts, logs_[oldest_->log].head.origin, oldest_->seq}
                     : PaintingPlace{newest_ts_ + 1};
  const std::optional<TimeUs> ts = oldest_ ? std::optional(oldest_->ts) : std::nullopt;
  return {Cursor(std::move(seqs)), ts, Cursor(std::move(heads)), has_enough, std::move(before)};
}

std::optional<std::size_t> NewestStrokes::find(std::string_view origin) const {
  const auto log =
      std::partition_point(logs_.begin(), logs_.end(), [origin](const Log& each) { return each.head.origin < origin; });
  if (log == logs_.end() || log->head.origin != origin) return std::nullopt;
  return static_cast<std::size_t>(log - logs_.begin());
}

// ---- the walk for strokes -------------------------------------------------------------------------------------------

void NewestStrokes::advance() {
  while (!wanted_) {
    pass_removals();
    if (walking_.empty() || has_enough()) return;
    const Place next = *walking_.rbegin();
    if (skip_removed(next)) continue;
    if (logs_[next.log].strokes.empty()) {
      want(next.log, next.seq);
    } else if (!horizons_.empty() && horizons_.rbegin()->first >= next.ts) {
      const std::size_t behind = horizons_.rbegin()->second;
      want(behind, logs_[behind].unsearched);
    } else {
      take_stroke(next);
    }
  }
}

NewestStrokes::Place NewestStrokes::place_of(std::size_t log) const {
  const Log& of = logs_[log];
  if (of.strokes.empty()) return {of.unread_ts, log, of.unread};
  return {of.strokes.back().ts, log, of.strokes.back().seq};
}

template <typename Change>
void NewestStrokes::move(std::size_t log, const Change& change) {
  walking_.erase(place_of(log));
  change(logs_[log]);
  if (const Place place = place_of(log); place.seq != 0) walking_.insert(place);
}

/// Returns false if the number at `next` is not known to be removed.
bool NewestStrokes::skip_removed(const Place& next) {
  auto& removed = logs_[next.log].removed;
  while (!removed.empty() && removed.top().last >= next.seq) {
    const Seq first = removed.top().first;
    removed.pop();
    if (first > next.seq) continue;
    move(next.log, [first](Log& log) {
      while (!log.strokes.empty() && log.strokes.back().seq >= first)
        log.strokes.pop_back();
      log.unread = std::min(log.unread, first - 1);
    });
    return true;
  }
  return false;
}

void NewestStrokes::take_stroke(const Place& next) {
  move(next.log, [this](Log& log) {
    shapes_.insert(std::move(log.strokes.back().shape));
    log.strokes.pop_back();
  });
  pass(next);
  start_at(next);
}

void NewestStrokes::pass(const Place& place) {
  // Of a gap the reader gets only the last number, because only that has the gap's time.
  Seq& start = passed_.try_emplace(place.log, logs_[place.log].start).first->second;
  start = std::min(start, place.seq - 1);
}

/// The reader gets all that was passed so far.
void NewestStrokes::start_at(const Place& place) {
  for (const auto& [log, start] : std::exchange(passed_, {}))
    logs_[log].start = start;
  oldest_ = std::min(oldest_.value_or(place), place);
}

// ---- removals -------------------------------------------------------------------------------------------------------

/// Passes those that are newer than all strokes that are left.
void NewestStrokes::pass_removals() {
  while (!removals_.empty()) {
    const auto newest = std::prev(removals_.end());
    const auto& [place, removes] = *newest;
    if (!walking_.empty() && !(*walking_.rbegin() < place)) return;
    pass(place);
    if (is_needed(place, *removes)) start_at(place);
    removals_.erase(newest);
  }
}

/// True if the removal names a stroke after the start. A recent one may also name a stroke that is still on its way to this node.
bool NewestStrokes::is_needed(const Place& place, const RangeSet& removes) const {
  const bool is_recent = place.ts + clock_error_us_ >= (oldest_ ? oldest_->ts : newest_ts_);
  for (const auto& [name, ranges] : removes.entries()) {
    if (is_replacement_mark(name) || !forgotten_epoch(name).empty()) continue;
    const std::optional<std::size_t> log = find(name);
    const NumberRange after_start{log ? logs_[*log].start + 1 : 1,
                                  is_recent ? kNumberMax : (log ? logs_[*log].head.seq : 0)};
    if (after_start.first <= after_start.last && names_any(removes, name, after_start)) return true;
  }
  return false;
}

bool NewestStrokes::has_enough() {
  if (shapes_.size() < count_ || (needed_ && removals_.count(*needed_) != 0)) return false;
  const auto oldest = std::find_if(removals_.begin(), removals_.end(),
                                   [this](const auto& removal) { return is_needed(removal.first, *removal.second); });
  if (oldest != removals_.end()) needed_ = oldest->first;
  return oldest == removals_.end();
}

void NewestStrokes::add_removal(const Place& place, const std::shared_ptr<const RangeSet>& removes) {
  removals_.emplace(place, removes);
  for (const auto& [origin, ranges] : removes->entries()) {
    const std::optional<std::size_t> log = find(origin);
    if (!log) continue;
    const Seq left = place_of(*log).seq;
    for (const NumberRange& range : ranges) {
      if (range.first <= left) logs_[*log].removed.push(range);
    }
  }
}

// ---- pages ----------------------------------------------------------------------------------------------------------

void NewestStrokes::want(std::size_t log, Seq last) {
  Seq& numbers = logs_[log].page_numbers;
  wanted_ = Wanted{logs_[log].head.origin, {last - std::min(last, numbers) + 1, last}};
  wanted_log_ = log;
  numbers = std::min(2 * numbers, kPageNumbersMax);
}

bool NewestStrokes::add(const Stroke& entry) {
  if (!wanted_ || entry.origin != wanted_->origin) return false;
  NumberRange& seqs = wanted_->seqs;
  if (first_seq(entry) > seqs.first || entry.seq < seqs.first) return false;
  // A compaction may have joined gaps meanwhile.
  const Seq seq = std::min(entry.seq, seqs.last);
  page_.push_back({first_seq(entry), seq, entry.ts, shape_of(entry), entry.removes});
  seqs.first = seq + 1;
  if (seq < seqs.last) return true;
  wanted_.reset();
  take_page(wanted_log_, seq);
  advance();
  return true;
}

/// Gives the page to each walk that has come to it.
void NewestStrokes::take_page(std::size_t index, Seq last) {
  std::vector<Entry> page = std::exchange(page_, {});
  const Seq first = page.front().first;
  const TimeUs first_ts = page.front().ts;
  const auto is_in_page = [&](Seq seq) { return first <= seq && seq <= last; };
  for (const Entry& entry : page) {
    if (entry.removes != nullptr) add_removal({entry.ts, index, entry.seq}, entry.removes);
  }
  if (Log& log = logs_[index]; is_in_page(log.unsearched)) {
    horizons_.erase({log.horizon, index});
    const auto behind = std::partition_point(page.begin(), std::prev(page.end()), [first](const Entry& entry) {
      return entry.seq + 1 < first + kLookBehind;
    });
    log.unsearched = first - 1;
    log.horizon = std::min(behind->ts, first_ts + clock_error_us_);
    if (log.unsearched != 0) horizons_.emplace(log.horizon, index);
  }
  if (!is_in_page(logs_[index].unread)) return;
  move(index, [&](Log& log) {
    const auto is_no_candidate = [&log](const Entry& entry) { return entry.shape.empty() || entry.seq > log.unread; };
    page.erase(std::remove_if(page.begin(), page.end(), is_no_candidate), page.end());
    std::move(log.strokes.begin(), log.strokes.end(), std::back_inserter(page));
    log.strokes = std::move(page);
    log.unread = first - 1;
    log.unread_ts = first_ts;
  });
}

}  // namespace inkmesh::core
