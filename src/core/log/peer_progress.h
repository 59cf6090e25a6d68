// One peer's copy of one origin's strokes in one channel, as this node knows it. It lies with the origin's log.
#pragma once

#include <cstdint>

#include "core/cluster/cluster_map.h"
#include "inkmesh/types.h"

namespace inkmesh::core {

/// To be reached through PeerCopies, which tells whether another process is the peer by now.
struct PeerProgress {
  NodeIx peer = 0;
  std::uint32_t session = 0;  ///< the peer's (core/cluster/membership.h), when this began
  Seq match = 0;              ///< the peer has stored all strokes up to here
  // Owner: InFlight.
  Seq sent = 0;                      ///< up to here this node has sent its own strokes to the peer
  std::uint32_t inflight_bytes = 0;  ///< of the strokes in (match, sent]. Not 0: `sent` is past `match`
  std::uint32_t inflight_count = 0;  ///< the number of the count that has these bytes
  // Owner: Replication.
  Seq due = 0;  ///< the peer has to store the strokes up to here and has not confirmed them; 0: nothing is due
  MonotonicMs due_since_ms = 0;
  Seq confirm_up_to = 0;  ///< the peer waits until this node has committed the strokes up to here; 0: it waits for none
  bool confirm = false;   ///< the turn tells the peer our head
};

}  // namespace inkmesh::core
