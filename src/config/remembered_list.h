// A file in the store's folder has the node list that is in force. A node that starts with another cluster file begins with this list, and
// then changes it as after a reload: the cluster file lacks the removed nodes, and these may have the only copies of strokes.
#pragma once

#include <optional>
#include <string>

#include "inkmesh/config.h"
#include "inkmesh/types.h"

namespace inkmesh::config {

class RememberedList {
 public:
  /// Release 0.2.0 reads it too, and deletes it when no change is under way.
  static constexpr const char* kFileName = "old_list.yaml";

  /// Of that node.
  RememberedList(const StorageSettings& storage, const NodeId& node);

  /// Writes the node list of `in_force` to the disk, unless it is there. Throws std::system_error.
  void save(const ClusterConfig& in_force) const;
  /// Also if there is none. Throws std::system_error.
  void forget() const;
  bool exists() const;

  /// `file` with the remembered node list. Nodes that are on both lists have the addresses and keys of `file`. Empty: there is no list, or it is
  /// that of `file`. Throws std::runtime_error if the list is damaged, or if `file` removes nodes and turns the encryption of links on or off.
  std::optional<ClusterConfig> resume(const ClusterConfig& file) const;
  /// True if `file` gives the node another mesh address than the remembered list. Throws std::runtime_error.
  bool has_moved(const ClusterConfig& file) const;

 private:
  NodeId node_;
  std::string path_;
};

}  // namespace inkmesh::config
