// Former readers: a node keeps the strokes that it got while its clients had a channel open, and gets no later ones. But strokes that a
// person removes for good must leave every disk. No node knows the former readers of a channel. So the homes tell all peers of such
// a removal, and a peer that holds the channel catches up.
#pragma once

#include <set>
#include <vector>

#include "core/log/basics.h"
#include "core/sync/catch_up.h"

namespace inkmesh::core {

class FormerReaders : Basics {
 public:
  FormerReaders(const Basics& basics, CatchUp& catch_up) : Basics(basics), catch_up_(catch_up) {}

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
  CatchUp& catch_up_;
  ByPeer<std::set<Channel>> untold_;  ///< by peer. A peer that is down is told when it is back
};

}  // namespace inkmesh::core
