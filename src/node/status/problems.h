// The cluster's problems, as one node sees them: the `problems` of GET /status, which `inkmesh status` prints.
#pragma once

#include <string>
#include <vector>

#include "inkmesh/config.h"
#include "node/status/snapshot.h"

namespace inkmesh::node {

/// Each is a text for operators: what happened, what it means for users, what to do. Nodes that see the same problem
/// describe it with the same text, so that a reader of several nodes can leave out repetitions. Empty: all is well.
std::vector<std::string> problems(const ClusterConfig& config, const Snapshot& now);

/// The `notes` of GET /status: what operators should know, and may have chosen. A healthy cluster can have notes.
std::vector<std::string> notes(const ClusterConfig& config, const Snapshot& now);

/// The notes that the cluster file alone causes: strangers can read and write drawings, as the file allows.
std::vector<std::string> access_notes(const ClusterConfig& config);

}  // namespace inkmesh::node
