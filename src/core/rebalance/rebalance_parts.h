// The parts that follow who belongs to the cluster, and move drawings to their homes.
#pragma once

#include "core/rebalance/extra_copies.h"
#include "core/rebalance/hellos.h"
#include "core/rebalance/list_change.h"
#include "core/rebalance/lost_nodes.h"
#include "core/sync/sync_parts.h"

namespace inkmesh::core {

struct RebalanceParts {
  RebalanceParts(const CoreSettings& given, ClusterParts& nodes, const Basics& basics, ReplicationParts& push,
                 SyncParts& sync);

  void tick();

  LostNodes lost_nodes;
  ListChange list_change;
  Hellos hellos;
  ExtraCopies extra_copies;
};

}  // namespace inkmesh::core
