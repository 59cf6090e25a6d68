// The parts that change the node list, and move drawings to their homes.
#pragma once

#include "core/rebalance/extra_copies.h"
#include "core/rebalance/list_change.h"
#include "core/sync/sync_parts.h"

namespace inkmesh::core {

struct RebalanceParts {
  RebalanceParts(const CoreSettings& given, ClusterParts& nodes, const Basics& basics, ReplicationParts& push,
                 SyncParts& sync);

  void tick();
  void check_invariants() const;

  ListChange list_change;
  ExtraCopies extra_copies;
};

}  // namespace inkmesh::core
