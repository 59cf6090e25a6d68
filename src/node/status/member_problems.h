// The problems and notes about who belongs to the cluster: changes of the node list, removed nodes, and refused processes.
#pragma once

#include <vector>

#include "inkmesh/config.h"
#include "inkmesh/problem.h"
#include "node/status/snapshot.h"

namespace inkmesh::node {

/// Part of problems().
std::vector<Problem> member_problems(const ClusterConfig& config, const CoreStatus& core);

/// Part of notes(): nodes that were given up in the last 30 days, and removed nodes that run again.
std::vector<Problem> member_notes(const Snapshot& now);

/// True if member_problems() says why this node has no link to the peer.
bool is_refused(const CoreStatus& core, const NodeId& peer);

}  // namespace inkmesh::node
