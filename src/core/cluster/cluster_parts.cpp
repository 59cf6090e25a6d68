#include "core/cluster/cluster_parts.h"

namespace inkmesh::core {

ClusterParts::ClusterParts(const CoreSettings& given, const StoreAtStart& stored, HelloContext& context)
    : settings(given),
      client_limits(given.client_limits),
      checks_tokens(given.checks_tokens),
      turn(given.timer_scale, given.hash_seed),
      cluster(given.state.list.value_or(given), given.self),
      interest(turn, cluster, given.limits.provisional_interest),
      state(turn, cluster, given.state, given.epoch),
      identity(turn, state, given.addresses),
      refusals(turn, identity, given.self),
      membership(turn, cluster, identity, given.epoch),
      clocks(turn, cluster, membership),
      links(turn, cluster, membership),
      witnesses(turn, cluster, membership, links, state, given.epoch, stored.position),
      lost_nodes(turn, cluster, membership, state),
      hellos(*this, context) {}

void ClusterParts::tick() {
  refusals.tick();
  interest.tick();
  witnesses.tick();
  turn.log_left_out();
}

}  // namespace inkmesh::core
