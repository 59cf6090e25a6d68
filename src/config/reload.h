// The settings that a new cluster file changes in a running node.
#pragma once

#include <string>
#include <vector>

#include "inkmesh/config.h"

namespace inkmesh::node {

/// Stands in `needs_restart` if the file has keys for the links and the process has none, or the other way round.
constexpr const char* kEncryptionOfLinks = "encryption of links";

/// Keys of the cluster file whose values differ, such as `limits.publish_per_s`.
struct ConfigChanges {
  std::vector<std::string> applied;        ///< take effect in the running node
  std::vector<std::string> needs_restart;  ///< take effect when the node starts again
};

/// `running`: the settings that the node `self` uses.
ConfigChanges compare(const ClusterConfig& running, const ClusterConfig& next, const NodeId& self);

/// The settings of that node once it has taken what it can of another file. The file may lack the node.
ClusterConfig in_use(const ClusterConfig& running, const ClusterConfig& next, const NodeId& self);

}  // namespace inkmesh::node
