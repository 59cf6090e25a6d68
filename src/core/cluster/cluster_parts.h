// The parts that know the nodes of the cluster.
#pragma once

#include "core/cluster/cluster_map.h"
#include "core/cluster/epoch_history.h"
#include "core/cluster/identity.h"
#include "core/cluster/interest.h"
#include "core/cluster/links.h"
#include "core/cluster/membership.h"
#include "core/cluster/refusals.h"
#include "core/cluster/removal_notices.h"
#include "core/cluster/turn.h"
#include "inkmesh/core.h"

namespace inkmesh::core {

struct ClusterParts {
  ClusterParts(const CoreSettings& given, const NodeList& list_in_force);

  void tick();

  const CoreSettings settings;
  LimitSettings client_limits;  ///< follows reloads
  Turn turn;
  ClusterMap cluster;
  Interest interest;
  EpochHistory epochs;
  Identity identity;
  RemovalNotices removal;
  Refusals refusals;
  Membership membership;
  Links links;
};

}  // namespace inkmesh::core
