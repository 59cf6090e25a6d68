#include "model/ordered_walk.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <queue>

namespace inkmesh::core {
namespace {

constexpr Seq kWindowNumbersMax = 1024;
constexpr Seq kFirstWeight = 32;
constexpr Seq kWeightMax = 1024;
/// A forward walk with more origins first reads one entry of each, to learn when they begin.
constexpr std::size_t kOriginsReadUnseen = 16;

}  // namespace

/// The entries of one origin that follow its position, in the walk's order.
struct OrderedWalk::Run {
  std::size_t log = 0;
  std::vector<StrokePtr> entries;
  bool is_rest = false;  ///< the origin has no others
  std::size_t used = 0;
};

OrderedWalk::OrderedWalk(Direction direction, std::vector<Part> parts, std::size_t expected)
    : is_forward_(direction == Direction::forward),
      budget_(std::min(std::clamp<Seq>(parts.size(), 1, 4) * std::min<Seq>(expected, kWindowNumbersMax),
                       kWindowNumbersMax)),
      share_max_(expected),
      width_(is_forward_ ? kOriginsReadUnseen : 4) {
  for (Part& part : parts) {
    if (part.after >= part.last) continue;
    const TimeUs next_ts = is_forward_ ? 0 : part.last_ts;
    open_.insert(key_of(next_ts, logs_.size()));
    logs_.push_back({std::move(part), next_ts, kFirstWeight});
  }
}

OrderedWalk::Key OrderedWalk::key_of(TimeUs ts, std::size_t log) const {
  return is_forward_ ? Key(ts, log) : Key(~ts, ~log);
}

std::size_t OrderedWalk::log_of(const Key& key) const {
  return is_forward_ ? key.second : ~key.second;
}

std::size_t OrderedWalk::find(std::string_view origin) const {
  const auto is_before = [origin](const Log& log) { return log.origin < origin; };
  return static_cast<std::size_t>(std::partition_point(logs_.begin(), logs_.end(), is_before) - logs_.begin());
}

template <typename Change>
void OrderedWalk::move(std::size_t log, const Change& change) {
  Log& moved = logs_[log];
  open_.erase(key_of(moved.next_ts, log));
  change(moved);
  if (moved.after < moved.last) open_.insert(key_of(moved.next_ts, log));
}

TimeUs OrderedWalk::next_ts() const {
  return logs_[log_of(*open_.begin())].next_ts;
}

OrderedWalk::Window OrderedWalk::next_window() const {
  const bool only_learns = is_forward_ && logs_.size() > kOriginsReadUnseen && next_ts() == 0;
  const std::size_t width = only_learns ? budget_ : std::min<std::size_t>(width_, budget_);
  std::vector<const Log*> chosen;
  Seq weights = 0;
  for (auto key = open_.begin(); key != open_.end() && chosen.size() < width; ++key) {
    const Log& log = logs_[log_of(*key)];
    if (only_learns && log.next_ts != 0) break;
    chosen.push_back(&log);
    weights += log.weight;
  }
  const Seq spare = only_learns ? 0 : budget_ - chosen.size();
  Cursor::Map after;
  Cursor::Map upto;
  for (const Log* const log : chosen) {
    const Seq count = std::min({1 + spare * log->weight / weights, share_max_, log->last - log->after});
    const Seq before_first = is_forward_ ? log->after : log->last - count;
    if (before_first != 0) after.emplace_back(log->origin, before_first);
    upto.emplace_back(log->origin, before_first + count);
  }
  return {Cursor(std::move(after)), Cursor(std::move(upto))};
}

/// A gap may reach beyond a part on either side, because compaction joins gaps.
std::vector<OrderedWalk::Run> OrderedWalk::runs_in(const Strokes& entries) const {
  std::vector<Run> runs;
  for (auto begin = entries.begin(), end = begin; begin != entries.end(); begin = end) {
    const Origin& origin = (*begin)->origin;
    end = std::find_if(begin, entries.end(), [&origin](const StrokePtr& next) { return next->origin != origin; });
    const std::size_t index = find(origin);
    const Log& log = logs_.at(index);
    const bool has_first = first_seq(**begin) <= log.after + 1;
    const bool has_last = (*std::prev(end))->seq >= log.last;
    if (!(is_forward_ ? has_first : has_last)) continue;
    Run& run = runs.emplace_back(Run{index, {begin, end}, has_first && has_last});
    if (!is_forward_) std::reverse(run.entries.begin(), run.entries.end());
  }
  std::sort(runs.begin(), runs.end(), [](const Run& a, const Run& b) { return a.log < b.log; });
  return runs;
}

/// Ends where an entry that was not read could come next.
Strokes OrderedWalk::interleave(std::vector<Run>& runs) const {
  const auto run_of = [&](const Key& key) {
    const std::size_t log = log_of(key);
    const auto run = std::partition_point(runs.begin(), runs.end(), [log](const Run& one) { return one.log < log; });
    return run != runs.end() && run->log == log ? &*run : nullptr;
  };
  const auto unread = std::find_if(open_.begin(), open_.end(), [&](const Key& key) { return run_of(key) == nullptr; });
  std::priority_queue<Key, std::vector<Key>, std::greater<>> next;
  for (const Run& run : runs)
    next.push(key_of(run.entries.front()->ts, run.log));
  Strokes entries;
  while (!next.empty() && (unread == open_.end() || next.top() < *unread)) {
    Run& run = *run_of(next.top());
    next.pop();
    entries.push_back(run.entries[run.used++]);
    if (run.used < run.entries.size()) {
      next.push(key_of(run.entries[run.used]->ts, run.log));
    } else if (!run.is_rest) {
      break;
    }
  }
  return entries;
}

OrderedWalk::Merged OrderedWalk::merge(const Window& window, const Strokes& entries, bool is_cut,
                                       std::size_t limit_bytes) {
  std::vector<Run> runs = runs_in(entries);
  for (const Run& run : runs)
    move(run.log, [&run](Log& log) { log.next_ts = run.entries.front()->ts; });
  Merged merged{interleave(runs), {}};
  auto run = runs.begin();
  for (const auto& [origin, upto] : window.upto.seqs()) {
    if (run != runs.end() && logs_[run->log].origin == origin) {
      ++run;
    } else if (!is_cut) {
      merged.unreadable.push_back(origin);
    }
  }
  if (!merged.entries.empty()) adjust_shares(runs);
  adjust_budget(entries, is_cut, limit_bytes);
  return merged;
}

void OrderedWalk::adjust_shares(const std::vector<Run>& runs) {
  const auto is_too_short = [](const Run& run) { return run.used == run.entries.size() && !run.is_rest; };
  // Otherwise an origin outside the window has ended the step.
  if (std::none_of(runs.begin(), runs.end(), is_too_short)) {
    width_ = std::min<std::size_t>(2 * width_, kWindowNumbersMax);
    return;
  }
  std::size_t used_origins = 0;
  for (const Run& run : runs) {
    Seq& weight = logs_[run.log].weight;
    if (is_too_short(run)) weight = std::min(2 * weight, kWeightMax);
    if (run.used == 0) continue;
    ++used_origins;
    if (4 * run.used < run.entries.size()) weight = std::max<Seq>(weight / 2, 1);
  }
  width_ = used_origins + used_origins / 4 + 1;
}

/// The budget shrinks with each read that is cut, and a read of one entry never is. So the walk always advances.
void OrderedWalk::adjust_budget(const Strokes& entries, bool is_cut, std::size_t limit_bytes) {
  std::size_t bytes = 1;
  for (const StrokePtr& entry : entries)
    bytes += stroke_bytes(*entry);
  const Seq fitting = entries.size() * (limit_bytes / 4 * 3) / bytes;
  const Seq most = is_cut ? std::min<Seq>(entries.size(), budget_ - 1) : std::min(2 * budget_, kWindowNumbersMax);
  budget_ = share_max_ = std::max<Seq>(1, std::min(fitting, most));
}

void OrderedWalk::pass(const Stroke& entry) {
  move(find(entry.origin), [&](Log& log) {
    log.next_ts = entry.ts;
    if (is_forward_) {
      log.after = entry.seq;
    } else {
      log.last = first_seq(entry) - 1;
    }
  });
}

void OrderedWalk::skip(std::string_view origin) {
  move(find(origin), [](Log& log) { log.after = log.last; });
}

void OrderedWalk::skip(const RangeSet& unwanted) {
  for (const auto& [origin, ranges] : unwanted.entries()) {
    const std::size_t index = find(origin);
    if (index == logs_.size() || logs_[index].origin != origin) continue;
    const Seq last = logs_[index].last;
    const auto range =
        std::partition_point(ranges.begin(), ranges.end(), [last](const NumberRange& one) { return one.last < last; });
    if (range != ranges.end() && range->first <= last) move(index, [&range](Log& log) { log.last = range->first - 1; });
  }
}

}  // namespace inkmesh::core
