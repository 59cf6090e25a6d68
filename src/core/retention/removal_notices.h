// Writes a notice (model/removal_notice.h) to kDeletionsChannel after strokes were removed permanently, for the nodes that have an extra
// copy of the drawing (former_readers.h).
//
// Every home writes one after it has committed the removal. So one notice follows the time at which all homes have the removal, whichever
// nodes fail, and whichever way the removal came: from a client, a peer or a backup.
//
// A drawing stays in memory until its notice is committed. So it still counts as changed after a crash, and the next process finds its
// permanent removals and writes the notice (compaction.h).
//
// Notices are never deleted. A node collects the drawings of five seconds in one notice, which has 16 bytes for each, however many removals
// it got.
#pragma once

#include <set>
#include <vector>

#include "core/clients/publish.h"
#include "core/log/basics.h"

namespace inkmesh::core {

class RemovalNotices : Basics {
 public:
  RemovalNotices(const Basics& basics, Publisher& publisher) : Basics(basics), publisher_(publisher) {}

  /// The store has a permanent removal in the channel, for which this node may not have written a notice.
  void add(ChannelLog& log);
  void on_committed(const ChannelLogs::Batch& strokes);
  void tick();

 private:
  bool is_responsible(const ChannelLog& log) const;
  void write();

  Publisher& publisher_;
  std::set<ChannelRef> unwritten_;
  StrokePtr notice_;                   ///< on its way to the store,
  std::vector<ChannelRef> in_notice_;  ///< and its drawings
  MonotonicMs write_ms_ = 0;           ///< the earliest time of the next notice
};

}  // namespace inkmesh::core
