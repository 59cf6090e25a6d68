// A change of the cluster file while nodes run: nodes join or leave, `replicas` and `ack` change, or the nodes get machines and zones. As an
// operator would, it restarts or reloads one node after the other. The disk of a node that leaves is lost.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "random.h"
#include "world.h"

namespace inkmesh::sim {

class RollingChange {
 public:
  /// Call before the nodes start. Does nothing where the options have no change.
  RollingChange(World& world, Random random);

  /// Gives the file to the remaining nodes at once. A change that has not begun never does. Once the cluster has converged, it checks
  /// that no history was lost.
  void end();
  /// True if the change adds this node.
  bool is_joining(NodeIndex node) const;

 private:
  void choose_subjects();
  bool is_subject(NodeIndex node) const;
  void begin();
  void remove();
  void roll();
  void give_file(NodeIndex node);
  void watch_leaving(NodeIndex node);
  void list_again(NodeIndex node);
  void switch_off(NodeIndex node);
  void give_up_lost();
  void check_histories();
  void boot_retired(NodeIndex node, const std::shared_ptr<const store::MemoryStore::Backup>& disk);

  World& world_;
  Random random_;
  std::vector<NodeIndex> subjects_;   ///< the nodes that join or leave
  std::vector<NodeId> list_;          ///< the new node list
  std::vector<NodeIndex> waiting_;    ///< do not have the file yet. Joining nodes come last
  std::vector<NodeId> lost_;          ///< switched off
  std::optional<NodeIndex> retired_;  ///< the one that boots again
  std::size_t left_ = 0;              ///< of these, the ones that had left
  bool begun_ = false;
  bool over_ = false;
};

}  // namespace inkmesh::sim
