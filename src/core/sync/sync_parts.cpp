#include "core/sync/sync_parts.h"

namespace inkmesh::core {

SyncParts::SyncParts(const CoreSettings& given, ClusterParts& nodes, LogParts& log, ReplicationParts& push)
    : hashes(log.basics),
      search(log.basics, push.replication, push.history_handoff, log.due),
      anti_entropy(log.basics, nodes.state, nodes.witnesses, push.replication, search, mix(given.seed)),
      disk_losses(log.basics, nodes.state, given.meta),
      divergence(log.basics, nodes.state, nodes.witnesses, anti_entropy, disk_losses),
      forks(log.basics, push.replication, given.meta),
      catch_up(log.basics, push.replication, anti_entropy, given.limits, first_request(given.seed, 1)),
      delayed(log.basics, catch_up, given.limits.run_bytes),
      pull_server(log.basics, anti_entropy, given.limits.waiting_pulls),
      lost(log.basics.turn_, given.meta),
      repairs(log.basics, push.copies, lost, given.limits.damaged_records),
      merges(log.basics, push, lost, repairs, disk_losses) {}

void SyncParts::tick() {
  repairs.tick();
  hashes.tick();
  forks.tick();
}

void SyncParts::forget(ChannelLog& log) {
  catch_up.forget(log);
  repairs.forget(log.name);
}

}  // namespace inkmesh::core
