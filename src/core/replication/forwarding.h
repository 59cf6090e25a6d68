// Fan-out to peers: chooses the peers that get the strokes of this node's clients. These are the nodes whose clients have the channel open
// (interest.h), and those that store it: homes and their stand-ins. A peer sends them to its own subscribers (fan_out.h).
//
// PeerSender sees to it that a chosen peer gets the strokes, at once or later. Nothing here depends on how.
//
// A wrong choice makes strokes late, and loses none: interested nodes and homes also fetch what they lack.
#pragma once

#include <vector>

#include "core/log/basics.h"
#include "core/replication/peer_sender.h"
#include "core/replication/standins.h"
#include "inkmesh/status_values.h"

namespace inkmesh::core {

class Forwarding : Basics {
 public:
  Forwarding(const Basics& basics, StandIns& standins, PeerSender& sender)
      : Basics(basics), standins_(standins), sender_(sender) {}

  /// Strokes of this node's clients became visible. The turn sends them.
  void forward(ChannelLog& log);
  /// Sends them, at the end of the turn.
  void flush();
  /// Lets chosen peers have the strokes that could not be sent at once.
  void tick();
  /// This node has learned that the peer has the channel open. Gossip can be lost or overtaken, so the peer may have caught up before
  /// strokes that were then not sent to it.
  void on_peer_opened(NodeIx peer, std::uint64_t channel_hash);

  /// Sets what this part knows of the peer.
  void report(NodeIx peer, PeerStatus& status) const;

 private:
  /// The strokes that were sent to it, by the reason.
  struct Peer {
    Forwarded for_interest;
    Forwarded as_home;
    Forwarded as_standin;
  };

  template <typename Visit>
  void for_each_chosen(const ChannelLog& log, const Visit& visit) const;
  bool is_chosen(NodeIx peer, const ChannelLog& log) const;
  void send_new(ChannelLog& log);

  StandIns& standins_;
  PeerSender& sender_;
  ByPeer<Peer> peers_;
  std::vector<ChannelRef> channels_;  ///< with strokes to send in this turn
};

}  // namespace inkmesh::core
