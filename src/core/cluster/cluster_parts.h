// The parts that know the nodes of the cluster.
#pragma once

#include "core/cluster/clocks.h"
#include "core/cluster/cluster_map.h"
#include "core/cluster/durable_state.h"
#include "core/cluster/hellos.h"
#include "core/cluster/identity.h"
#include "core/cluster/interest.h"
#include "core/cluster/links.h"
#include "core/cluster/lost_nodes.h"
#include "core/cluster/membership.h"
#include "core/cluster/refusals.h"
#include "core/cluster/turn.h"
#include "core/cluster/witnesses.h"
#include "inkmesh/core.h"

namespace inkmesh::core {

struct ClusterParts {
  ClusterParts(const CoreSettings& given, const StoreAtStart& stored, HelloContext& context);

  void tick();

  const CoreSettings settings;
  LimitSettings client_limits;  ///< follows reloads
  bool checks_tokens;           ///< follows reloads
  Turn turn;
  ClusterMap cluster;
  Interest interest;
  DurableState state;
  Identity identity;
  Refusals refusals;
  Membership membership;
  Clocks clocks;
  Links links;
  Witnesses witnesses;
  LostNodes lost_nodes;
  Hellos hellos;
};

}  // namespace inkmesh::core
