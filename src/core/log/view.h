// What is on a loaded channel: which strokes are removed, hidden, duplicates or orphans. All readers and compaction ask this view.
//
// It holds only the removals that await compaction. A channel is evicted either after its compaction, or with a mark that makes its next
// view stale. So most views begin empty and right, without a read. Each commit updates the view, and each compaction shrinks it. A stale
// view is filled by one search of the log, for which readers wait (core/clients/orphans.h).
//
// Memory: a range for each run of removed strokes, which the strokes between them bound, and RemovedSet::kRemovalsMax removals for each
// pair of origins. Invariants: the view knows each removed stroke that is still in memory (check_invariants()), and a channel with due()
// strokes stays loaded (Compaction::review()).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "core/log/permanent_removals.h"
#include "inkmesh/cursor.h"
#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"
#include "model/duplicates.h"
#include "model/hidden_strokes.h"
#include "model/ordered_walk.h"

namespace inkmesh::core {

struct ChannelLog;

/// How far a view is up to date. Owner: Orphans.
struct ViewSearch {
  bool is_wanted = false;   ///< a reader has asked for strokes without duplicates, so they matter also without removals
  bool is_stale = false;    ///< the store may have removals or duplicates that the view lacks
  bool is_running = false;  ///< or queued. Readers wait
  bool is_damaged = false;  ///< the last search has met a damaged record, which may be a removal
  bool is_unlisted =
      false;  ///< since it began, Repairs has had no room for a damaged record, and needs another read to find it
  bool has_history = false;   ///< searches also read the history, because strokes were expunged
  bool has_versions = true;   ///< false: the last search has found no later version of a shape, and none has come since
  std::uint32_t version = 0;  ///< rises when a search begins or ends, and with each change of the orphans
  MonotonicMs remove_again_ms = 0;  ///< when the removal of the remaining orphans may be repeated
  /// Of the strokes that were committed since the running search got its last page.
  TimeUs oldest_meanwhile = kNumberMax;
  std::vector<std::shared_ptr<const RangeSet>> removed_meanwhile;  ///< the same
};

/// The committed drawing at one moment. A reader that needs several turns judges by it, so that it never has to start over.
struct ViewSnapshot {
  Cursor heads;
  std::shared_ptr<const RangeSet> removed;
  std::uint32_t search_version = 0;
};

/// The later versions of shapes. Compaction does not remove those, so they are read from the newest backwards, as far as plain readers
/// need them. Owner: VersionScans.
struct KnownVersions {
  std::optional<OrderedWalk> unread;  ///< nothing: the walk has not begun
  bool has_all_origins = false;       ///< in `unread`. Until a later version is known, those with removals are enough
  std::optional<OrderedWalk> again;   ///< through entries that were passed, for ShapeVersions::missed_ts()
  TimeUs again_ts = 0;                ///< where that walk ends
  ShapeVersions shapes;
  bool is_reading = false;  ///< or queued
};

class View {
 public:
  bool has_no_history = false;  ///< no reader gets removed strokes
  PermanentRemovals permanent;
  ViewSearch search;
  std::unique_ptr<KnownVersions> versions;  ///< null until the first plain reader

  const Duplicates& duplicates() const;
  /// For Orphans and Clashes. Most channels never need any, so they take memory only from this call on.
  Duplicates& watch_duplicates();

  // ---- readers ------------------------------------------------------------------------------------------------------

  /// The entry, or a gap in its place if this reader must not get it. Such a gap has no running hash, so it is not for peers.
  /// `at`: the moment that decides which strokes are removed; null: now. Permanent removals count at once.
  StrokePtr for_reader(const StrokePtr& entry, bool may_see_removed, const ViewSnapshot* at = nullptr) const;
  /// True if the entry has data, and is neither removed nor hidden by a later version. VersionScans must cover its time.
  bool shows(const Stroke& entry, const ViewSnapshot* at = nullptr) const;
  const RemovedSet& removed() const {
    return removed_;
  }
  ViewSnapshot snapshot(const ChannelLog& log) const;
  /// If this changes during a read, the view may not fit the result, so the read is repeated.
  std::uint32_t version() const {
    return search.version + compactions_;
  }

  // ---- updates. `log` is the owner of the view ----------------------------------------------------------------------

  void on_loaded(const ChannelLog& log, const RangeSet& forgotten);
  /// Readers that may not see removed strokes need not wait for the commit of a removal.
  void on_uncommitted(const Stroke& removal);
  void on_committed(ChannelLog& log, const Stroke& entry, bool is_own);
  /// A search has read the whole log. `gaps`: the numbers that it has found compacted.
  void on_searched(const ChannelLog& log, RemovedSet found, const RangeSet& gaps);

  // ---- compaction ---------------------------------------------------------------------------------------------------

  /// The next compaction must read the whole log, because due() may lack something.
  bool needs_whole_compaction = false;

  /// The committed entries that the next compaction replaces by gaps.
  RangeSet due(const ChannelLog& log) const;
  /// `compacted`: an earlier result of due().
  void on_compacted(const ChannelLog& log, const RangeSet& compacted);
  /// While no compaction is planned. Forgets what it can, and marks the channel if its next view could not begin empty.
  void settle(ChannelLog& log);

  void check_invariants(const ChannelLog& log) const;

 private:
  void forget_compacted(const ChannelLog& log);

  std::unique_ptr<Duplicates> duplicates_;
  RemovedSet removed_;    ///< by committed removals
  RangeSet uncommitted_;  ///< by removals that on_uncommitted() has got
  RangeSet
      compacted_;  ///< the part of removed_ that the store has compacted. Some of these strokes are still in memory
  std::uint32_t compactions_ = 0;
  TimeUs loaded_removal_ts_ = 0;   ///< ChannelLog::last_removal_ts() at the loading
  TimeUs dropped_removal_ts_ = 0;  ///< the same when settle() last dropped removals of strokes that have not arrived
};

}  // namespace inkmesh::core
