// Former readers: a node keeps the strokes that it got while its clients had a channel open, and gets no later ones. But strokes that a
// person removes for good must leave every disk. No node knows the former readers of a channel. So the homes tell all peers of such
// a removal, and a peer that holds the channel catches up.
#pragma once

#include <set>
#include <vector>

#include "core/cluster/node_notes.h"
#include "core/log/basics.h"
#include "core/sync/catch_up.h"

namespace inkmesh::core {

class FormerReaders : Basics {
 public:
  FormerReaders(const Basics& basics, NodeNotes& notes, CatchUp& catch_up)
      : Basics(basics), notes_(notes), catch_up_(catch_up) {}

  /// A stroke with `removes` was committed here.
  void on_removal(const ChannelLog& log, const Stroke& removal);
  /// A peer has a stroke that removes others of the channel for good.
  void on_note(const Channel& channel);
  void tick();
  /// The node is no peer any more.
  void forget(NodeIx peer) {
    untold_[peer].clear();
  }

 private:
  NodeNotes& notes_;
  CatchUp& catch_up_;
  ByPeer<std::set<Channel>> untold_;  ///< by peer. A peer that is down is told when it is back
};

}  // namespace inkmesh::core
