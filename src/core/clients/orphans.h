// Fills stale views (core/log/view.h) with one search of the log, and removes the orphans that it finds.
//
// Orphans are duplicates of a removed stroke that no removal names (model/duplicates.h). Readers cannot do that themselves,
// because a gap does not tell them its ops. Strokes that a removal lists only as unproven are orphans too (model/unproven_removals.h).
//
// The rule: a node serves a drawing with removals only while its view is not stale. It serves orphans as gaps, publishes
// their removal, and calls no answer complete before that removal is committed. The removal is an ordinary stroke, so it also reaches
// readers that already have the orphan.
//
//              the store reports an op twice, or a repair, or Upkeep::has_duplicates at loading
//   known  ----------------------------------------------------------------------------------->  stale
//     ^                                                                                            | it has removals, and
//     +------------------------------ searching: the log is read once <----------------------------+ a reader or a commit
//
// Only a search may clear Upkeep::has_duplicates of a drawing with several origins. So a new index, a backup and the index of 0.3.0 have
// it set. Otherwise a drawing without duplicates is searched only if it was in use when the node stopped, at a permanent removal, at
// the first later version since it was loaded with such a removal, and while a removal waits for its strokes.
//
// Readers that get no duplicates use the same search, also in a drawing without removals: see ViewSearch::is_wanted. So does a
// drawing whose store has reported an op twice, because the two strokes may be a clash (clashes.h).
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "core/clients/clashes.h"
#include "core/clients/publish.h"
#include "core/log/basics.h"
#include "core/sync/repair.h"
#include "model/duplicates.h"

namespace inkmesh::core {

class Orphans : Basics {
 public:
  Orphans(const Basics& basics, Publisher& publisher, const Repairs& repairs)
      : Basics(basics), publisher_(publisher), repairs_(repairs), clashes_(basics, publisher, [this](ChannelLog& log) {
          remove(log);
          notify(log);
        }) {}

  /// True if readers may get the channel's strokes. Otherwise take_awaited() names the channel later.
  bool may_serve(ChannelLog& log);
  /// True if the strokes up to `heads` have been checked and no orphan or clash is left. Otherwise take_awaited() names the channel later.
  bool may_complete(ChannelLog& log, const Cursor& heads);
  /// True if the store has reported the duplicates among all visible strokes. Otherwise take_awaited() names the channel later.
  bool has_checked_visible(ChannelLog& log);
  /// The channels whose readers should ask again.
  std::vector<ChannelRef> take_awaited() {
    return std::exchange(progressed_, {});
  }

  /// `duplicates`: see Committed.
  void on_committed(const ChannelLogs::Batch& strokes, const std::vector<Channel>& duplicates);
  void tick();

 private:
  struct Search {
    ChannelRef log;
    DuplicateFinder finder = {};
    Cursor in_log = {};  ///< read up to here
    Cursor in_history = {};
    Cursor removals = {};  ///< the last removal of each origin that was read
    RemovedSet removed = {};
    RangeSet gaps = {};
    bool is_damaged = false;
  };

  void search_if_stale(ChannelLog& log);
  void start_searches();
  void read(const std::shared_ptr<Search>& search, Read::Removed part);
  void on_read(const std::shared_ptr<Search>& search, Read::Removed part, const ReadDone& done);
  void finish(Search& search);
  void remove(ChannelLog& log);
  void notify(ChannelLog& log);

  Publisher& publisher_;
  const Repairs& repairs_;
  Clashes clashes_;
  std::deque<ChannelRef> queued_;  ///< wait for their search
  std::size_t searches_ = 0;       ///< running
  std::set<ChannelRef> awaited_;   ///< a reader was told to wait since the last tick
  std::vector<ChannelRef> progressed_;
};

}  // namespace inkmesh::core
