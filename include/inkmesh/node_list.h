// The node list: the settings of cluster.yaml on which all nodes must agree.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "inkmesh/types.h"

namespace inkmesh {

/// Where a node runs. Nodes with the same machine, or with the same zone, may be lost together. A machine is in one zone.
struct NodePlace {
  std::string machine;
  std::string zone;
};

struct NodeList {
  std::vector<NodeId> nodes;  ///< at least one, in any order
  std::uint32_t replicas = 2;
  std::uint32_t ack = 2;        ///< 1 to 16, and at most the number of nodes
  std::uint32_t ack_zones = 1;  ///< 1 to `ack`, and at most the number of zones
  std::map<NodeId, NodePlace> places =
      {};  ///< of all nodes. Empty: each has a machine of its own, and all are in one zone
};

/// A removed node that the operator has declared lost.
struct GivenUpNode {
  NodeId node;
  TimeUs since_us = 0;
  unsigned drawings_percent = 0;  ///< see ListChangeStatus::at_risk_percent
};

/// How far a change of the node list has come at one node. See core/rebalance/list_change.h.
struct ListChangeStatus {
  enum class Stage {
    none,
    waiting,  ///< until the other nodes have the new list
    moving,   ///< this node gives its strokes to their new homes
    moved,    ///< it has done so, and waits until the others have
    joining,  ///< it is only on the new list, which is not in force yet
    left,     ///< the new list is in force without this node, which has handed over its strokes
    dropped,  ///< the same, but it had not finished
  };
  Stage stage = Stage::none;
  bool leaves = false;               ///< this node is not on the new list
  unsigned percent = 0;              ///< of this node's channels that have been moved
  std::vector<NodeId> waits_for;     ///< the nodes that keep the change at this stage
  std::vector<NodeId> missing = {};  ///< removed nodes that are down and were not given up
  unsigned at_risk_percent = 0;      ///< of all drawings: those that have no home but missing or given-up nodes
  std::vector<NodeId> skipped =
      {};  ///< nodes that have started with only the new list, which the others cannot safely follow

  bool joins() const {
    return stage == Stage::joining;
  }
  bool has_left() const {
    return stage == Stage::left || stage == Stage::dropped;
  }
};

}  // namespace inkmesh
