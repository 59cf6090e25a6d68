// Sends new strokes of this node's clients to one peer, as far as it has room for them (in_flight.h). Forwarding chooses the peers.
//
// A stroke is sent to a peer unasked at most once. If it is left out, the peer is told this node's head once it has room, and asks for
// what it lacks (catch_up.h). It asks by itself after it was down, and after strokes were lost on the way.
#pragma once

#include <cstdint>
#include <functional>
#include <set>

#include "core/log/basics.h"
#include "core/replication/in_flight.h"
#include "core/replication/peer_copies.h"
#include "core/replication/replication.h"

namespace inkmesh::core {

/// New strokes of a channel.
struct NewStrokes {
  ChannelLog& log;
  OriginLog& own;
  const Strokes strokes;
  std::uint64_t bytes = 0;
};

class PeerSender : Basics {
 public:
  PeerSender(const Basics& basics, const PeerCopies& copies, InFlight& in_flight, Replication& replication)
      : Basics(basics), copies_(copies), in_flight_(in_flight), replication_(replication) {}

  /// The strokes of this node's clients that became visible since the last call.
  NewStrokes take_new(ChannelLog& log);
  /// False: they are not sent now. The peer gets them later if it needs them, and the caller has nothing more to do.
  bool send(NodeIx peer, const NewStrokes& batch);
  /// The peer gets the channel's new strokes later, if it needs them then.
  void send_later(NodeIx peer, ChannelLog& log) {
    skipped_[peer].insert(&log);
  }
  /// Tells the peer of this node's last stroke in the channel, unless it has confirmed that.
  void tell_head(NodeIx peer, ChannelLog& log);
  /// Tells peers that have room again of the strokes that were left out, if `needs(peer, channel)`.
  void tick(const std::function<bool(NodeIx, const ChannelLog&)>& needs);
  /// Another process is the peer, which will ask for all that it lacks; or the node is no contact any more.
  void forget(NodeIx peer) {
    skipped_[peer].clear();
  }

 private:
  const PeerCopies& copies_;
  InFlight& in_flight_;
  Replication& replication_;
  ByPeer<std::set<ChannelRef>> skipped_;  ///< channels with strokes that the peer was not sent
};

}  // namespace inkmesh::core
