// What has become of nodes that this one has met, and that are not on its list.
//
// Normally they have left by a change of the list. Otherwise they are lost, and strokes may be missing: the operator has given them up, or
// has started copied stores without them. The store keeps both kinds of record. A change of the list does not wait for lost nodes.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/cluster/cluster_map.h"
#include "core/cluster/durable_state.h"
#include "core/cluster/membership.h"
#include "core/cluster/turn.h"
#include "inkmesh/node_list.h"

namespace inkmesh::core {

class LostNodes {
 public:
  LostNodes(Turn& turn, const ClusterMap& cluster, const Membership& membership, DurableState& state);

  /// Decides about the nodes that the store had met, and without which it has started.
  void tick();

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
  /// For SetPeers.
  std::map<std::string, NodeId> former_keys() const;

  /// The drawings whose homes are all among `nodes` and the lost ones, in percent, rounded up. With `replicas: 0`, the share of these nodes.
  unsigned percent_without_home(const std::vector<NodeIx>& nodes) const;

 private:
  void add(const NodeId& node, unsigned percent);

  Turn& turn_;
  const ClusterMap& cluster_;
  const Membership& membership_;
  DurableState& state_;
  std::vector<NodeId> unaccounted_;
  const bool was_complete_;  ///< at the start, with any list
};

}  // namespace inkmesh::core
