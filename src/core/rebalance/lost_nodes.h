// What has become of nodes that this one has met, and that are not on its list.
//
// Normally they have left by a change of the list. Otherwise they are lost, and strokes may be missing: the operator has given them up, or
// has started copied stores without them. The store keeps both kinds of record. A change of the list does not wait for lost nodes.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/cluster/cluster_map.h"
#include "core/cluster/turn.h"
#include "inkmesh/node_list.h"

namespace inkmesh::core {

class LostNodes {
 public:
  using Meta = std::map<std::string, std::string>;

  /// `meta`: the store's meta entries.
  LostNodes(Turn& turn, const ClusterMap& cluster, const Meta& meta);

  /// The nodes that the store has met, that are not in `listed`, and of which it has no record.
  static std::vector<NodeId> unaccounted(const Meta& meta, const std::vector<NodeId>& listed);
  /// Those of the start have no record yet.
  bool has_unaccounted() const {
    return !unaccounted_.empty();
  }
  void account(bool are_lost);

  void note_left(const NodeId& node);
  /// `nodes`: on the list in force.
  void give_up(const std::vector<NodeIx>& nodes);
  /// The node is a peer. `has_its_store`: false if it has another disk, so that its strokes stay missing.
  void note_returned(NodeIx node, bool has_its_store);

  /// It is lost, and has not returned.
  bool has(NodeIx node) const;
  /// Those of the list in force.
  std::vector<NodeId> listed() const;
  std::vector<GivenUpNode> report() const;

  /// The drawings whose homes are all among `nodes` and the lost ones, in percent, rounded up. With `replicas: 0`, the share of these nodes.
  unsigned percent_without_home(const std::vector<NodeIx>& nodes) const;

 private:
  struct Record : GivenUpNode {
    bool is_replaced = false;  ///< a node with another disk has its id
  };

  void add(const NodeId& node, unsigned percent);
  void store(const Record& record);

  Turn& turn_;
  const ClusterMap& cluster_;
  std::map<NodeId, Record> records_;
  std::set<NodeId> left_;
  std::vector<NodeId> unaccounted_;
};

}  // namespace inkmesh::core
