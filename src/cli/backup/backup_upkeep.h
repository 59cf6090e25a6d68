// Applies the deletions and removals that a backup has copied, as a node's retention does: it erases deleted channels, compacts logs, and
// keeps removed strokes for the cluster's `history_days`. The store's index lists the channels that need this, so the work survives a kill.
//
// A backup counts its time (Upkeep, Compact::removed_at) from 1970, because it has no uptime.
#pragma once

#include <cstdint>
#include <vector>

#include "cli/backup/backup_copier.h"

namespace inkmesh::cli {

class BackupUpkeep {
 public:
  /// All must outlive the object. `cluster`: a roll call of all nodes. Those that have answered are asked for their history.
  BackupUpkeep(const CallCluster& call, const BackupAnswer& cluster, store::TableStore& store, TimeUs now_us,
               const ShowProgress& show);

  /// Returns the number of drawings and documents that it has erased. Throws what `call` and require_written() throw.
  std::uint64_t run();

  /// The entry which says that all deadlines in the index follow these rules, as they do in an empty store.
  static MetaEntry planned_for(const std::vector<KeepRule>& keep);

 private:
  void review_all();
  void review(const std::vector<Channel>& channels);
  KeepRule rule_of(const Channel& channel) const;
  Compact compaction_of(const Channel& channel) const;
  std::uint64_t shorten_history(const Channel& channel);
  void require_done(bool done);
  Compacted compact(const Compact& compaction);
  void find_holes(const Channel& channel);
  void add_holes(const Stroke& gap, Seq after, const RangeSet& forgotten);
  void fill_holes();
  bool fill_holes_from(const NodeId& node);

  const CallCluster& call_;
  const BackupAnswer& cluster_;
  store::TableStore& store_;
  const TimeUs now_us_;
  const ShowProgress& show_;
  std::vector<NodeId> sources_;  ///< the nodes that still answer
  std::vector<StrokesWanted::Item> holes_;
  std::uint64_t reviewed_ = 0;
  std::uint64_t erased_ = 0;
};

}  // namespace inkmesh::cli
