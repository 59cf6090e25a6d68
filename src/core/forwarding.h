// Forwarding: chooses the peers that get the strokes of this node's clients. These are the nodes whose clients have the channel open
// (interest.h), and those that store it: homes and their stand-ins. A peer sends them to its own subscribers.
//
// PeerSender sees to it that a chosen peer gets the strokes, also if it is slow or its link breaks. Nothing here depends on how.
#pragma once

#include <vector>

#include "core/basics.h"
#include "core/peer_sender.h"
#include "core/standins.h"

namespace inkmesh::core {

class Forwarding : Basics {
 public:
  Forwarding(const Basics& basics, StandIns& standins, PeerSender& sender)
      : Basics(basics), standins_(standins), sender_(sender), peers_(cluster_.size()) {}

  /// Strokes of this node's clients became visible. The turn sends them.
  void forward(ChannelLog& log);
  void flush();

  /// Sets what this part knows of the peer.
  void report(NodeIx peer, PeerStatus& status) const;

 private:
  /// What was sent to it, by the reason.
  struct Peer {
    Forwarded for_interest;
    Forwarded as_home;
    Forwarded as_standin;
  };

  void send_new(ChannelLog& log);

  StandIns& standins_;
  PeerSender& sender_;
  std::vector<Peer> peers_;
  std::vector<ChannelRef> channels_;  ///< with strokes to send in this turn
};

}  // namespace inkmesh::core
