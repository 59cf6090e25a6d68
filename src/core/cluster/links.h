// Gathers the messages of a turn into one frame for each peer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/cluster/cluster_map.h"
#include "core/cluster/membership.h"
#include "core/cluster/turn.h"
#include "inkmesh/mesh_message.h"

namespace inkmesh::core {

class Links {
 public:
  Links(Turn& turn, const ClusterMap& cluster, const Membership& membership)
      : turn_(turn), cluster_(cluster), membership_(membership) {}

  /// Leaves at the end of the turn, if the node is a contact then. Dropped if the peer does not understand it.
  /// A leaving node that moves its strokes confirms no copies to another leaving node.
  /// `bytes`: about the message's encoded size; frames are bounded by it.
  void send(NodeIx peer, LinkMessage&& message, std::size_t bytes = 64);
  /// The strokes in runs of about `run_bytes`. `history_request`: of the HistoryPull that they answer.
  void send_strokes(NodeIx peer, const Strokes& strokes, std::size_t run_bytes, bool repair = false,
                    std::optional<std::uint64_t> history_request = {});
  /// Emits the turn's frames.
  void flush();

  /// The peers that get a frame in this turn. Sending more to one of them does not change the list.
  const std::vector<NodeIx>& receivers() const {
    return receivers_;
  }

  void received(NodeIx peer) {
    ++peers_[peer].frames_received;
  }
  std::uint64_t frames_sent(NodeIx peer) const {
    return peers_[peer].frames_sent;
  }
  std::uint64_t frames_received(NodeIx peer) const {
    return peers_[peer].frames_received;
  }

 private:
  /// A peer handles a frame as a whole, which takes it some milliseconds.
  static constexpr std::size_t kFrameBytes = std::size_t{256} << 10;

  struct Peer {
    Frame next;
    std::size_t next_bytes = 0;
    bool listed = false;  ///< in `receivers_`
    std::uint64_t frames_sent = 0;
    std::uint64_t frames_received = 0;
  };

  void flush(NodeIx peer);

  Turn& turn_;
  const ClusterMap& cluster_;
  const Membership& membership_;
  ByPeer<Peer> peers_;
  std::vector<NodeIx> receivers_;  ///< of this turn
};

}  // namespace inkmesh::core
