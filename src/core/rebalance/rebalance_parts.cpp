#include "core/rebalance/rebalance_parts.h"

namespace inkmesh::core {

RebalanceParts::RebalanceParts(const CoreSettings& given, ClusterParts& nodes, const Basics& basics,
                               ReplicationParts& push, SyncParts& sync)
    : lost_nodes(basics.turn_, basics.cluster_, nodes.membership, nodes.state),
      list_change(basics, nodes.state, lost_nodes, push.replication, push.acks, sync.anti_entropy),
      hellos(nodes, sync.divergence, push.acks, lost_nodes, list_change),
      extra_copies(basics, push.copies, push.replication, sync.anti_entropy, sync.catch_up, sync.delayed,
                   basics.turn_.scaled(given.extra_copies_ms), first_request(given.seed, 3)) {}

void RebalanceParts::tick() {
  extra_copies.tick();
}

}  // namespace inkmesh::core
