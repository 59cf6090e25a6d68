// Takes removed strokes into this node's history: from a peer (core/replication/history_handoff.h), or from the folder of `inkmesh retire`
// or `inkmesh restore`.
//
// A stroke is taken only where the log has a gap for it, so the drawing never changes. It keeps its age, and expires by this node's
// KeepRule. The store leaves out what was removed permanently, and a later permanent removal reaches it like any other stroke of the
// history. The node keeps nothing between two pages.
#pragma once

#include <list>

#include "core/log/basics.h"
#include "core/retention/compaction.h"
#include "inkmesh/history.h"

namespace inkmesh::core {

class HistoryIntake : Basics {
 public:
  HistoryIntake(const Basics& basics, Compaction& compaction, const Publisher& publisher)
      : Basics(basics), compaction_(compaction), publisher_(publisher) {}

  /// One LogsMerged follows. `is_steady`: the node is a member that knows what the cluster has removed, and its homes are not changing.
  void request(Ticket ticket, HistoryGiven&& given, bool is_steady);
  /// At the end of each turn.
  void advance();

 private:
  struct Page {
    Ticket ticket = 0;
    ChannelRef log;
    HistoryGiven given;
  };

  void take(const Page& page);
  void answer(Ticket ticket, const Channel& channel, HistoryReceipt::State state);

  Compaction& compaction_;
  const Publisher& publisher_;
  std::list<Page> loading_;  ///< they wait for their channels. The caller's Surveys bounds them
};

}  // namespace inkmesh::core
