// The parts that pull what this node lacks: catch-up, anti-entropy and repair. And the part that takes it from a folder.
#pragma once

#include "core/log/log_parts.h"
#include "core/replication/replication_parts.h"
#include "core/sync/anti_entropy.h"
#include "core/sync/catch_up.h"
#include "core/sync/delayed_events.h"
#include "core/sync/disk_losses.h"
#include "core/sync/divergence.h"
#include "core/sync/forks.h"
#include "core/sync/home_search.h"
#include "core/sync/lost_strokes.h"
#include "core/sync/merges.h"
#include "core/sync/pull_server.h"
#include "core/sync/repair.h"
#include "core/sync/running_hashes.h"
#include "model/mix.h"

namespace inkmesh::core {

/// The numbers of a part's requests to peers start at a random place, and stay below 2^53. `part`: differs for each caller.
inline std::uint64_t first_request(std::uint64_t seed, std::uint64_t part) {
  return mix(seed ^ part) >> 16;
}

struct SyncParts {
  SyncParts(const CoreSettings& given, ClusterParts& nodes, LogParts& log, ReplicationParts& push);

  void tick();
  /// The channel was deleted.
  void forget(ChannelLog& log);

  RunningHashes hashes;
  HomeSearch search;
  AntiEntropy anti_entropy;
  DiskLosses disk_losses;
  Divergence divergence;
  Forks forks;
  CatchUp catch_up;
  DelayedEvents delayed;
  PullServer pull_server;
  LostStrokes lost;
  Repairs repairs;
  Merges merges;
};

}  // namespace inkmesh::core
