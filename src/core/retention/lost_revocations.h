// A store that has lost writes may have lost a revocation, whose other copy may be at a node that is down. So its node accepts no token
// until it has the revocations of enough peers: the remaining nodes, together with this one, must be too few to acknowledge anything.
//
// With three nodes and `ack: 2`, that takes both peers, but not the end of the resync, which may need hours.
//
// An empty store has its node list from the cluster file. The peers may still acknowledge under a former list, with more nodes or a lower
// `ack`. So an answer counts only if its sender has the same list, or has never counted this node.
#pragma once

#include <cstdint>
#include <functional>

#include "core/cluster/durable_state.h"
#include "core/log/basics.h"
#include "core/sync/catch_up.h"

namespace inkmesh::core {

class LostRevocations : Basics {
 public:
  LostRevocations(const Basics& basics, const DurableState& state, CatchUp& catch_up)
      : Basics(basics), state_(state), catch_up_(catch_up) {}

  /// The peer has answered a pull of kDeletionsChannel.
  void on_answer(NodeIx peer, const PullDone& answer);
  /// See ListChange::is_added_by().
  using IsAddedBy = std::function<bool(NodeIx peer)>;
  void tick(const IsAddedBy& is_added_by);

  /// The node may lack a revocation that it has helped to acknowledge.
  bool are_possible() const {
    return state_.may_lack_strokes() && !are_recovered_ && cluster_.size() > 1;
  }

 private:
  struct Peer {
    bool has_answered = false;
    bool needs_resync = false;
    Cursor heads;
    std::uint64_t list_hash = 0;
  };

  bool has_enough_answers(const IsAddedBy& is_added_by) const;

  const DurableState& state_;
  CatchUp& catch_up_;
  ByPeer<Peer> peers_;
  bool are_recovered_ = false;
  MonotonicMs ask_ms_ = 0;
};

}  // namespace inkmesh::core
