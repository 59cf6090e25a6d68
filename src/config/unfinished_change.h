// While the node list changes, a file in the store's folder has the list that is still in force. A node that starts goes on with the change:
// the cluster file alone lacks the nodes that are leaving, and these may have the only copies of strokes.
#pragma once

#include <optional>
#include <string>

#include "inkmesh/config.h"
#include "inkmesh/types.h"

namespace inkmesh::config {

class UnfinishedChange {
 public:
  static constexpr const char* kFileName = "old_list.yaml";

  /// Of that node.
  UnfinishedChange(const StorageSettings& storage, const NodeId& node);

  /// Writes the node list of `in_force` to the disk. Throws std::system_error.
  void begin(const ClusterConfig& in_force) const;
  /// Also if there is none. Throws std::system_error.
  void end() const;

  /// `file` with the node list that is in force. Nodes that are on both lists have the addresses and keys of `file`. Empty: there is no change,
  /// or links were encrypted in only one of the two. Throws ConfigError.
  std::optional<ClusterConfig> resume(const ClusterConfig& file) const;

 private:
  std::string path_;
};

}  // namespace inkmesh::config
