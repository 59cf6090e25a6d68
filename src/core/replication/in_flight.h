// The bytes of strokes that are on their way to each peer: sent, and not confirmed. They are bounded, so that a slow peer costs a bounded
// amount of memory.
//
// Confirmations may be lost, and a peer may never store the strokes, for example when its disk is full. So the node counts from 0 again
// when a connection was lost, and when nothing has changed for kInflightMs. Later confirmations of earlier strokes then free nothing.
#pragma once

#include <cstdint>
#include <vector>

#include "core/cluster/turn.h"
#include "core/log/peer_progress.h"

namespace inkmesh::core {

class InFlight {
 public:
  /// `bytes_max`: to one peer.
  InFlight(const Turn& turn, const ClusterMap& cluster, std::uint64_t bytes_max)
      : turn_(turn), cluster_(cluster), bytes_max_(bytes_max) {}

  /// Further strokes of that size can be sent. `to`: the peer's copy of this node's strokes in their channel.
  bool has_room(const PeerProgress& to, std::uint64_t bytes) const;
  /// The strokes up to `seq` are sent.
  void on_sent(PeerProgress& to, Seq seq, std::uint64_t bytes);
  /// The peer has stored the strokes up to `seq`, which is past `match`.
  void on_confirmed(PeerProgress& by, Seq seq);
  /// Nothing of this will be confirmed.
  void forget(const PeerProgress& of);
  /// Strokes that were sent to the peer, or its confirmations, may be lost.
  void count_again(NodeIx peer);
  void tick();
  void end_turn();

  /// Half of its room is free: enough for signals, and for strokes that were left out.
  bool has_room(NodeIx peer) const {
    return peers_[peer].bytes < bytes_max_ / 2;
  }
  std::uint64_t bytes(NodeIx peer) const {
    return peers_[peer].bytes;
  }
  /// Some of these strokes are on their way.
  bool awaits(const PeerProgress& progress) const {
    return bytes_of(progress) != 0;
  }
  /// The most that is on its way to one peer, as of the last turn. A peer that has stopped confirming does not count: others stand in for it.
  std::uint64_t moving_bytes() const {
    return moving_bytes_;
  }
  /// That is more than a peer stores in some milliseconds.
  bool behind() const {
    return moving_bytes_ > bytes_max_ / 8;
  }

 private:
  struct Peer {
    std::uint32_t count = 0;       ///< how often they were counted from 0
    std::uint64_t bytes = 0;       ///< the sum of all PeerProgress of this count
    MonotonicMs changed_ms = 0;    ///< when that changed
    MonotonicMs confirmed_ms = 0;  ///< when it became less
  };

  std::uint32_t bytes_of(const PeerProgress& progress) const {
    return progress.inflight_count == peers_[progress.peer].count ? progress.inflight_bytes : 0;
  }

  const Turn& turn_;
  const ClusterMap& cluster_;
  const std::uint64_t bytes_max_;
  ByPeer<Peer> peers_;
  std::uint64_t moving_bytes_ = 0;
};

}  // namespace inkmesh::core
