#include "core/log/view.h"

#include <utility>

#include "base/invariant.h"
#include "core/cluster/timing.h"
#include "core/log/channel.h"
#include "model/gaps.h"
#include "model/removal_marks.h"
#include "model/text_versions.h"
#include "model/unproven_removals.h"

namespace inkmesh::core {
namespace {

/// About 4,000 ranges of strokes that have not arrived. Removals can list strokes that will never exist.
constexpr std::size_t kAwaitedBytesMax = std::size_t{64} << 10;

/// The part of `strokes` that only the store has.
RangeSet not_in_memory(const ChannelLog& log, const RangeSet& strokes) {
  Cursor::Map last;
  for (const auto& [origin, ranges] : strokes.entries()) {
    if (const OriginLog* const origin_log = log.find(origin)) last.emplace_back(origin, origin_log->first_recent() - 1);
  }
  return covered_by(strokes, Cursor(std::move(last)));
}

/// A removal can be older than its stroke by the error of the clocks.
bool may_be_listed(const Stroke& entry, TimeUs removal_ts) {
  return removal_ts != 0 && entry.gap == nullptr && entry.ts < removal_ts + kClockErrorUs;
}

/// `HASH~original` would let a reader test guesses of the stroke's data.
std::shared_ptr<const RangeSet> without_hash(const std::shared_ptr<const RangeSet>& removes) {
  if (removes == nullptr || !original_hash(*removes)) return removes;
  RangeSet strokes;
  add_removed_strokes(*removes, strokes);
  return strokes.empty() ? nullptr : std::make_shared<const RangeSet>(std::move(strokes));
}

}  // namespace

const Duplicates& View::duplicates() const {
  static const Duplicates kNone;
  return duplicates_ != nullptr ? *duplicates_ : kNone;
}

Duplicates& View::watch_duplicates() {
  if (duplicates_ == nullptr) duplicates_ = std::make_unique<Duplicates>();
  return *duplicates_;
}

// ---- readers --------------------------------------------------------------------------------------------------------

StrokePtr View::for_reader(const StrokePtr& entry, bool may_see_removed, const ViewSnapshot* at) const {
  const Stroke& stroke = *entry;
  const auto is_in = [&stroke](const RangeSet& set) { return !set.empty() && set.has(stroke.origin, stroke.seq); };
  const bool is_orphan = (stroke.gap == nullptr && is_in(duplicates().orphans())) || duplicates().open().has(stroke) ||
                         permanent.is_of_finished_shape(stroke);
  const bool is_erased = (!may_see_removed || has_no_history) && !stroke.data.empty() &&
                         (at != nullptr ? is_in(*at->removed) : is_in(removed_.strokes()) || is_in(uncommitted_));
  if (!is_orphan && !is_erased && !permanent.has(stroke) && (may_see_removed || !is_text_version(stroke))) return entry;
  return part_of_gap(stroke, stroke.seq, stroke.seq, may_see_removed ? stroke.removes : without_hash(stroke.removes));
}

bool View::shows(const Stroke& entry, const ViewSnapshot* at) const {
  const RangeSet& removed = at != nullptr ? *at->removed : removed_.strokes();
  if (entry.data.empty() || removed.has(entry.origin, entry.seq)) return false;
  return versions == nullptr ||
         !versions->shapes.hide(entry, removed, duplicates(), at != nullptr ? &at->heads : nullptr);
}

ViewSnapshot View::snapshot(const ChannelLog& log) const {
  return {log.committed(), removed_.snapshot(), search.version};
}

// ---- updates --------------------------------------------------------------------------------------------------------

void View::on_loaded(const ChannelLog& log, const RangeSet& forgotten) {
  loaded_removal_ts_ = log.last_removal_ts();
  search.has_versions = loaded_removal_ts_ != 0;
  if (search.has_versions) permanent.add_stored(log, forgotten);
  permanent.lacks_finished = permanent.has_expunged;
}

void View::on_uncommitted(const Stroke& removal) {
  RemovedSet listed;
  listed.add(removal);
  uncommitted_.add(listed.strokes());
}

void View::on_committed(ChannelLog& log, const Stroke& entry, bool is_own) {
  if (entry.removes != nullptr) {
    permanent.add(log, *entry.removes);
    permanent.add_finished(*entry.removes);
    removed_.add(entry);
    if (has_unnamed(*entry.removes)) needs_whole_compaction = true;
  }
  if (versions != nullptr) versions->shapes.add(entry, removed_.strokes());
  if (log.last_removal_ts() == 0 || is_own) return;
  // Stores of 1.0.0 lack the mark of settle(), and a mark without a removal is only in `permanent`.
  if (may_be_listed(entry, loaded_removal_ts_) || permanent.has(entry)) needs_whole_compaction = true;
  if (may_be_listed(entry, dropped_removal_ts_)) log.suspect_view();
}

void View::on_searched(const ChannelLog& log, RemovedSet found, const RangeSet& gaps) {
  const RangeSet stored_gaps = not_in_memory(log, gaps);
  found.forget(stored_gaps);
  removed_.add(found);
  // A repair may have put strokes in place of a gap, so only the search knows what is compacted.
  compacted_ = gaps.without(gaps.without(removed_.strokes()));
  dropped_removal_ts_ = 0;
  // A read also has gaps in place of permanently removed strokes that are still stored.
  needs_whole_compaction = true;
  if (versions != nullptr) {
    versions->unread.reset();
    versions->shapes.forget(gaps);
  }
}

// ---- compaction -----------------------------------------------------------------------------------------------------

RangeSet View::due(const ChannelLog& log) const {
  const RangeSet left = removed_.strokes().without(compacted_);
  return left.empty() ? left : covered_by(left, log.committed());
}

void View::on_compacted(const ChannelLog& log, const RangeSet& compacted) {
  compacted_.add(compacted);
  forget_compacted(log);
}

void View::forget_compacted(const ChannelLog& log) {
  uncommitted_ = uncommitted_.without(removed_.strokes());
  const RangeSet gone = not_in_memory(log, compacted_);
  if (gone.empty()) return;
  if (versions != nullptr) versions->shapes.forget(gone);
  removed_.forget(gone);
  compacted_ = compacted_.without(gone);
  ++compactions_;
}

void View::settle(ChannelLog& log) {
  permanent.trim(log);
  forget_compacted(log);
  const RangeSet awaited = removed_.strokes().without(compacted_);
  if (awaited.empty()) return;
  log.upkeep.has_duplicates = true;
  if (awaited.memory_bytes() <= kAwaitedBytesMax) return;
  removed_.forget(awaited);
  dropped_removal_ts_ = log.last_removal_ts();
}

void View::check_invariants(const ChannelLog& log) const {
  const RangeSet& removed = removed_.strokes();
  require(compacted_.without(removed).empty(), "a view calls only removed strokes compacted");
  if (log.deleted() || dropped_removal_ts_ != 0) return;
  for (const OriginLog& origin_log : log.active()) {
    for (Seq seq = origin_log.first_recent(); seq <= origin_log.committed();) {
      const Stroke& entry = *origin_log.recent(seq);
      seq = entry.seq + 1;
      RemovedSet listed;
      listed.add(entry);
      const RangeSet missing = listed.strokes().without(removed);
      require(missing == not_in_memory(log, missing), "a view forgets a removed stroke only when it is not in memory");
    }
  }
}

}  // namespace inkmesh::core
