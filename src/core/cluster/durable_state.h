// The NodeState of the running process. The parts of the core change it here, and the end of the turn sends it to the store.
#pragma once

#include <optional>
#include <vector>

#include "core/cluster/cluster_map.h"
#include "core/cluster/turn.h"
#include "inkmesh/node_state.h"

namespace inkmesh::core {

class DurableState {
 public:
  /// `epoch`: of this process.
  DurableState(Turn& turn, const ClusterMap& cluster, NodeState state, Epoch epoch);

  const NodeState* operator->() const {
    return &state_;
  }
  /// For a change that reaches the disk before this turn's strokes.
  NodeState& edit() {
    is_changed_ = true;
    return state_;
  }
  KnownNode& edit(const NodeId& node) {
    return edit().nodes[node];
  }
  /// For a change that may reach the disk a second later, and that strokes should not wait for.
  KnownNode& edit_lazily(const NodeId& node) {
    is_changed_lazily_ = true;
    return state_.nodes[node];
  }
  /// At the end of each turn, before its Append.
  void flush();

  /// Records the list in force, after any change of ClusterMap. Removal notices of other nodes than those on it end.
  void note_list();
  /// Records the addresses and keys in the cluster file.
  void note_entries(const std::vector<NodeSettings>& entries);
  /// The cluster may have lost strokes that readers of the change feed have seen, so these must start again.
  void reset_feed();

  /// Why the store must resync. Nothing: it has been compared with every node of the list in force.
  std::optional<ResyncReason> needs_resync() const {
    if (state_.complete_for == cluster_.list_hash()) return std::nullopt;
    return may_lack_strokes() ? state_.resync_reason : ResyncReason::other_list;
  }
  /// The store may lack strokes that this node has held. A resync for another node list is no reason for that.
  bool may_lack_strokes() const {
    return state_.complete_for == 0 && state_.resync_reason != ResyncReason::other_list;
  }
  void note_complete() {
    edit().complete_for = cluster_.list_hash();
  }
  /// An earlier reason stays if it tells more about the cause.
  void note_incomplete(ResyncReason reason);
  /// Tells the operator why a starting node resyncs, if it does.
  void log_resync();

 private:
  Turn& turn_;
  const ClusterMap& cluster_;
  NodeState state_;
  const Epoch epoch_;
  bool is_changed_ = false;
  bool is_changed_lazily_ = false;
};

}  // namespace inkmesh::core
