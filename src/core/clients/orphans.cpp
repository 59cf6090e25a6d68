#include "core/clients/orphans.h"

#include <algorithm>
#include <map>
#include <string_view>

#include "model/gaps.h"
#include "model/removal_marks.h"
#include "model/shapes.h"
#include "model/unproven_removals.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kDuplicateSearchesMax = 4;
/// The size of one read of a search.
constexpr std::size_t kDuplicateReadBytes = std::size_t{512} << 10;
constexpr std::size_t kDuplicateReadStrokes = 2048;
/// The delay before a removal that was not committed is published again.
constexpr MonotonicMs kRemoveAgainMs = 1000;

/// No stroke of the entry is older. A gap has only the time of its last stroke, so the others may have any earlier one.
TimeUs earliest_time(const Stroke& entry) {
  return entry.gap == nullptr ? entry.ts : 1;
}

/// Notes the unproven ranges of a committed removal. A search is needed only if they may list strokes that the node has.
void note_unproven(ChannelLog& log, const RangeSet& removes) {
  std::map<std::string_view, std::pair<Seq, TimeUs>> of_epoch;  // the first number, and the latest time
  for (const auto& [key, ranges] : removes.entries()) {
    const std::optional<TimeUs> until = key.latest();
    if (!until) continue;
    auto& [first, latest] = of_epoch.try_emplace(key.epoch(), kNumberMax, 0).first->second;
    first = std::min(first, ranges.front().first);
    latest = std::max(latest, *until);
  }
  if (of_epoch.empty()) return;
  log.upkeep.has_duplicates = true;
  for (const auto& [origin, origin_log] : log.origins) {
    const auto listed = of_epoch.find(epoch_of(origin));
    if (listed == of_epoch.end() || listed->second.first > origin_log.committed()) continue;
    const StrokePtr first = origin_log.recent(listed->second.first);
    if (first == nullptr || earliest_time(*first) <= listed->second.second) log.suspect_view();
  }
}

/// A committed stroke needs a search if it may be a version of a finished shape, or finishes a shape that may have further versions.
void note_shapes(ChannelLog& log, const Stroke& stroke) {
  ViewSearch& state = log.view.search;
  const bool is_later = replacement_mark_of(stroke) != nullptr;
  state.has_versions = state.has_versions || is_later;
  if (is_later && log.view.permanent.lacks_finished) log.suspect_view();
  const bool finishes = stroke.removes != nullptr && !of_kind(*stroke.removes, KeyKind::finished).empty();
  if (finishes) log.upkeep.has_duplicates = true;
  if ((finishes && state.has_versions) || log.view.permanent.is_of_finished_shape(stroke)) log.suspect_view();
}

}  // namespace

// ---- readers --------------------------------------------------------------------------------------------------------

bool Orphans::may_serve(ChannelLog& log) {
  search_if_stale(log);
  if (!log.view.search.is_running) return true;
  awaited_.emplace(&log);
  return false;
}

bool Orphans::may_complete(ChannelLog& log, const Cursor& heads) {
  if (!log.watches_duplicates()) return true;
  // The store finds a repeated op when it commits the stroke.
  const Duplicates& found = log.view.duplicates();
  const bool is_checked = may_serve(log) && !log.view.search.is_damaged && log.committed().covers(heads);
  if (is_checked && found.orphans().empty() && found.clashes().empty()) return true;
  awaited_.emplace(&log);
  return false;
}

bool Orphans::has_checked_visible(ChannelLog& log) {
  // This node has looked up the ops of its own clients.
  const auto is_checked = [](const OriginLog& origin_log) {
    return origin_log.is_own() || origin_log.visible() <= origin_log.committed();
  };
  if (std::all_of(log.active().begin(), log.active().end(), is_checked)) return true;
  awaited_.emplace(&log);
  return false;
}

void Orphans::notify(ChannelLog& log) {
  if (!awaited_.empty() && awaited_.erase(&log) != 0) progressed_.emplace_back(&log);
}

void Orphans::tick() {
  for (const ChannelRef& log : std::exchange(awaited_, {})) {
    if (turn_.ms() >= log->view.search.remove_again_ms) remove(*log);
    progressed_.push_back(log);
  }
}

// ---- removals -------------------------------------------------------------------------------------------------------

void Orphans::on_committed(const ChannelLogs::Batch& strokes, const std::vector<Channel>& duplicates) {
  for (const Channel& channel : duplicates) {
    logs_.at(channel).suspect_view();
    if (valid_client_channel(channel)) logs_.at(channel).view.search.is_wanted = true;
  }
  std::set<ChannelRef> changed;
  for (const ChannelLogs::Appended& appended : strokes) {
    ChannelLog& log = *appended.log;
    if (!log.watches_duplicates()) continue;
    ViewSearch& state = log.view.search;
    Duplicates& found = log.view.watch_duplicates();
    const TimeUs ts = earliest_time(*appended.stroke);
    if (ts <= found.open().until()) log.suspect_view();
    if (state.is_running) state.oldest_meanwhile = std::min(state.oldest_meanwhile, ts);
    note_shapes(log, *appended.stroke);
    if (found.settle(appended.stroke->client, appended.stroke->op)) changed.emplace(&log);
    if (const auto removes = credible_removes(*appended.stroke)) {
      note_unproven(log, *removes);
      if (state.is_running) state.removed_meanwhile.push_back(removes);
      if (found.apply(*removes)) changed.emplace(&log);
      if (found.needs_search()) log.suspect_view();
      // Both copies may have been removed long ago, so that only the history has them.
      if (!state.has_history && log.origins.size() > 1 && removes_for_good(*removes, kExpunged)) log.suspect_view();
    }
    search_if_stale(log);
    notify(log);
  }
  for (const ChannelRef& log : changed) {
    ++log->view.search.version;
    remove(*log);
  }
}

void Orphans::remove(ChannelLog& log) {
  const Duplicates& found = log.view.duplicates();
  if ((found.orphans().empty() && found.clashes().empty()) || log.view.search.is_running) return;
  log.view.search.remove_again_ms = turn_.ms() + kRemoveAgainMs;
  if (!publisher_.takes_removals()) return;
  if (!found.clashes().empty()) return clashes_.publish(log);
  publisher_.publish_removal(log, found.next_removal());
}

// ---- the search -----------------------------------------------------------------------------------------------------

void Orphans::search_if_stale(ChannelLog& log) {
  ViewSearch& state = log.view.search;
  if (state.is_running || !log.watches_duplicates()) return;
  // Readers that are served from memory would never meet the record that they wait for.
  if (state.is_damaged && state.is_unlisted && repairs_.has_room()) log.suspect_view();
  if (!state.is_stale) return;
  state.is_running = true;
  state.is_unlisted = false;
  state.has_versions = false;
  ++state.version;
  queued_.emplace_back(&log);
  start_searches();
}

void Orphans::start_searches() {
  for (; !queued_.empty() && searches_ < kDuplicateSearchesMax; queued_.pop_front()) {
    ++searches_;
    read(std::make_shared<Search>(Search{queued_.front()}), Read::Removed::none);
  }
}

void Orphans::read(const std::shared_ptr<Search>& search, Read::Removed part) {
  const bool of_log = part == Read::Removed::none;
  if (of_log) search->log->view.search.is_stale = false;
  const Cursor& after = of_log ? search->in_log : search->in_history;
  store_.send(Read{0, search->log->name, after, kDuplicateReadBytes, kDuplicateReadStrokes, {}, {}, part},
              [this, search, part](const ReadDone& done) { on_read(search, part, done); });
}

void Orphans::on_read(const std::shared_ptr<Search>& search, Read::Removed part, const ReadDone& done) {
  const bool of_log = part == Read::Removed::none;
  ViewSearch& state = search->log->view.search;
  for (const StrokePtr& entry : done.strokes) {
    search->finder.add(*entry);
    (of_log ? search->in_log : search->in_history).raise(entry->origin, entry->seq);
    if (of_log && entry->gap != nullptr && !is_lost(*entry))
      search->gaps.add(entry->origin, {entry->gap->first, entry->seq});
    if (entry->removes == nullptr) continue;
    if (of_log) search->removed.add(*entry);
    search->removals.raise(entry->origin, entry->seq);
    // A version that was committed during this read has not been checked against these marks.
    if (search->log->view.permanent.add_finished(*entry->removes)) state.is_stale = true;
  }
  for (const auto& removes : std::exchange(state.removed_meanwhile, {}))
    search->finder.add_removes(*removes);
  // Each read of the log meets a damaged record again, until its repair.
  if (of_log) search->is_damaged = !done.damaged.empty();
  if (done.more) return read(search, part);
  const RangeSet& removed = search->finder.removed();
  state.has_history =
      state.has_history || removes_for_good(done.forgotten, kExpunged) || latest_unproven(removed, kExpunged) != 0;
  // Until the search has ended, Duplicates::open() may lack the removals that it has read.
  if (std::exchange(state.oldest_meanwhile, kNumberMax) <= latest_unproven(removed)) state.is_stale = true;
  // The store may be ahead of its reports. An orphan whose removal was read counts as removed, so readers must be able to get that removal.
  const ChannelLog& log = *search->log;
  const bool is_ahead =
      !log.deleted() && log.appended().covers(search->removals) && !log.committed().covers(search->removals);
  if (state.is_stale || is_ahead) return read(search, Read::Removed::none);
  if (of_log) search->finder.add_removes(done.forgotten);
  if (of_log && state.has_history) return read(search, Read::Removed::alone);
  finish(*search);
}

void Orphans::finish(Search& search) {
  ChannelLog& log = *search.log;
  log.view.search.is_running = false;
  log.view.search.is_damaged = search.is_damaged && log.last_removal_ts() != 0;
  ++log.view.search.version;
  log.view.on_searched(log, std::move(search.removed), search.gaps);
  const Duplicates& found = log.view.watch_duplicates() = search.finder.finish();
  log.view.search.has_versions = log.view.search.has_versions || search.finder.has_later_versions();
  log.view.permanent.lacks_finished = false;
  log.upkeep.has_duplicates = search.is_damaged || !found.can_be_forgotten();
  remove(log);
  notify(log);
  --searches_;
  start_searches();
}

}  // namespace inkmesh::core
