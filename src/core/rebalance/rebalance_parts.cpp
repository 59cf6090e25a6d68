#include "core/rebalance/rebalance_parts.h"

namespace inkmesh::core {

RebalanceParts::RebalanceParts(const CoreSettings& given, ClusterParts& nodes, const Basics& basics,
                               ReplicationParts& push, SyncParts& sync)
    : list_change(basics, nodes.state, nodes.lost_nodes, push.replication, push.history_handoff, push.acks,
                  sync.anti_entropy),
      extra_copies(basics, push.copies, push.replication, sync.anti_entropy, sync.catch_up, sync.delayed,
                   basics.turn_.scaled(given.extra_copies_ms), first_request(given.seed, 3)) {}

void RebalanceParts::tick() {
  extra_copies.tick();
}

void RebalanceParts::check_invariants() const {
  list_change.check_invariants();
  extra_copies.check_invariants();
}

}  // namespace inkmesh::core
