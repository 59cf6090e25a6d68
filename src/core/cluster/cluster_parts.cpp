#include "core/cluster/cluster_parts.h"

namespace inkmesh::core {

ClusterParts::ClusterParts(const CoreSettings& given, const NodeList& list_in_force)
    : settings(given),
      client_limits(given.client_limits),
      turn(given.timer_scale, given.hash_seed),
      cluster(list_in_force, given.self),
      interest(turn, cluster, given.limits.provisional_interest),
      epochs(turn, cluster, given.meta, given.epoch),
      identity(turn, given.meta, past_of(given).is_copy, given.address),
      removal(turn, given.meta),
      refusals(turn, identity, given.self),
      membership(turn, cluster, identity, given.epoch),
      links(turn, cluster, membership) {}

void ClusterParts::tick() {
  refusals.tick();
  interest.tick();
  turn.log_left_out();
}

}  // namespace inkmesh::core
