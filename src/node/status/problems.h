// The cluster's problems, as one node sees them: the `problems` of GET /status, which `inkmesh status` prints.
#pragma once

#include <vector>

#include "inkmesh/config.h"
#include "inkmesh/problem.h"
#include "node/status/snapshot.h"

namespace inkmesh::node {

/// Nodes that see the same problem describe it with the same text, so that a reader of several nodes can leave out repetitions.
/// Empty: all is well.
std::vector<Problem> problems(const ClusterConfig& config, const Snapshot& now);

/// The `notes` of GET /status: what operators should know, and may have chosen. A healthy cluster can have notes.
std::vector<Problem> notes(const ClusterConfig& config, const Snapshot& now);

/// The notes that the cluster file alone causes: strangers can read and write drawings, as the file allows.
std::vector<Problem> access_notes(const ClusterConfig& config);

}  // namespace inkmesh::node
