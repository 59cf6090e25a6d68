// Which nodes of a cluster file run on this machine, by their mesh addresses.
#pragma once

#include <string>
#include <vector>

#include "inkmesh/config.h"

namespace inkmesh::cli {

/// The nodes whose mesh address is one of this machine, or a loopback address. Looks up host names. Throws UsageError if there is none.
std::vector<NodeId> own_nodes(const ClusterConfig& cluster, const std::string& path);

/// The only node whose mesh address proves that this is its server, which a loopback address does not. Otherwise empty. Asks no name server.
NodeId evident_node(const ClusterConfig& cluster);

}  // namespace inkmesh::cli
