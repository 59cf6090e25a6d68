// The peers that have told this node that it was removed from the cluster. While there is one, the node takes no clients: it gets no
// deletions any more, and nobody would collect its strokes. The notices are stored, so they also hold when the node restarts and reaches
// nobody. A notice ends when its sender accepts this node again, or is no peer any more.
#pragma once

#include <map>
#include <set>
#include <string>

#include "core/cluster/cluster_map.h"
#include "core/cluster/turn.h"

namespace inkmesh::core {

class RemovalNotices {
 public:
  /// `meta`: the store's meta entries.
  RemovalNotices(Turn& turn, const std::map<std::string, std::string>& meta);

  static bool are_in(const std::map<std::string, std::string>& meta);

  void add(const NodeId& peer);
  void remove(const NodeId& peer);
  /// Ends the notices of nodes that are not on the list in force.
  void keep_listed(const ClusterMap& cluster);

  const std::set<NodeId>& senders() const {
    return senders_;
  }
  bool is_removed() const {
    return !senders_.empty();
  }

 private:
  Turn& turn_;
  std::set<NodeId> senders_;
};

}  // namespace inkmesh::core
