// The node list with which a node starts.
#pragma once

#include <optional>

#include "inkmesh/config.h"
#include "inkmesh/core.h"

namespace inkmesh::node {

/// `file` with the node list that was in force when the node ran last. The node starts with that, and reloads `file`. Empty: `file` is in
/// force at once. `settings`: made from `file` and the store. Throws std::runtime_error if `file` lacks nodes that may have the only copies of
/// strokes, and the store does not have their addresses.
std::optional<ClusterConfig> former_config(const ClusterConfig& file, const CoreSettings& settings);

}  // namespace inkmesh::node
