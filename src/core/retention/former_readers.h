// Former readers: a node keeps the strokes that it got while its clients had a channel open, and gets no later ones. But strokes that a
// person removes permanently must leave every disk. No node knows the former readers of a channel. So the homes tell all peers of such
// a removal, and a peer that holds the channel catches up.
//
// A notice has no answer. A lost frame and a crash of the peer both begin a new session, and the recent notices are then sent again.
// While its pulls do not arrive or its store is full, a peer cannot act on a notice, and forgets it by a timeout or a restart. So
// notices do not expire meanwhile, and are sent again when the peer has recovered.
#pragma once

#include <cstdint>
#include <deque>
#include <set>
#include <utility>

#include "core/log/basics.h"
#include "core/sync/catch_up.h"

namespace inkmesh::core {

class FormerReaders : Basics {
 public:
  FormerReaders(const Basics& basics, CatchUp& catch_up) : Basics(basics), catch_up_(catch_up) {}

  /// A stroke with `removes` was committed here.
  void on_removal(const ChannelLog& log, const Stroke& removal);
  /// A peer has a stroke that permanently removes others of the channel.
  void on_notice(ChannelLog& log);
  void tick();
  /// The node is no peer any more.
  void forget(NodeIx peer) {
    peers_[peer] = {};
  }

 private:
  struct Peer {
    std::set<Channel> untold;                            ///< a peer that is down is told when it is back
    std::deque<std::pair<MonotonicMs, Channel>> recent;  ///< the notices sent in `session`, oldest first
    std::uint32_t session = 0;
    bool could_catch_up = true;  ///< at the last tick
  };

  CatchUp& catch_up_;
  ByPeer<Peer> peers_;
};

}  // namespace inkmesh::core
