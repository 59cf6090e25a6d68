// Notes that are kept with the store, by which a node and its peers notice that a store is new, was lost, or was put
// back to an earlier state.
//
// A node notes its own epochs, and the last epoch of each peer that it has met. When a peer restarts, it is told which
// epoch was met before. If that epoch is not among the peer's own notes, its store has lost them, and with them strokes
// that it may have acknowledged. A store that was put back to a moment within its last epoch still has that epoch's
// note; but peers may hold strokes of that epoch that the store lacks.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/cluster/cluster_map.h"
#include "core/cluster/turn.h"
#include "inkmesh/resync_reason.h"
#include "inkmesh/types.h"

namespace inkmesh::core {

class EpochHistory {
 public:
  /// `notes`: those of the store. `epoch`: this process's.
  EpochHistory(Turn& turn, const ClusterMap& cluster, const std::map<std::string, std::string>& notes,
               const Epoch& epoch);

  /// An earlier process has met the node. `notes`: those of the store.
  static bool has_met(const std::map<std::string, std::string>& notes, const NodeId& node);

  /// All nodes that earlier processes have met.
  static std::vector<NodeId> met_nodes(const std::map<std::string, std::string>& notes);
  /// This process or an earlier one.
  bool has_met(const NodeId& node) const {
    return present_.count(node) != 0;
  }

  bool has_met_nobody() const {
    return present_.empty();
  }

  /// Notes this process's epoch, before anything else goes to the store.
  void begin();

  /// Why the store must resync; nothing when it has been compared with every node of this node list.
  const std::optional<ResyncReason>& needs_resync() const {
    return needs_resync_;
  }
  /// The store is intact, and resyncs only because its homes are other ones.
  bool has_other_list() const {
    return needs_resync_ == ResyncReason::other_list;
  }
  /// The store must resync for any reason but another node list: it may lack strokes that this node has held.
  bool may_lack_strokes() const {
    return needs_resync_ && !has_other_list();
  }
  void note_complete();
  void note_incomplete(ResyncReason because);

  /// A peer runs in a new epoch.
  void met(NodeIx peer, const Epoch& epoch);
  /// The last epoch of the peer that this node met before the present one; empty: none.
  const Epoch& former(NodeIx peer) const {
    return former_[peer];
  }

  /// True when the store has no note of that epoch of this node. Notes it: true only once for each.
  bool lacks(const Epoch& epoch);

  /// The store lacks a stroke of that origin. True, once, when that is the last epoch before this one: then the store
  /// was put back to an earlier state.
  bool set_back_within(const Origin& origin);

 private:
  Turn& turn_;
  const ClusterMap& cluster_;
  std::string own_;  ///< our epochs, one after the other; the last is this process's
  Origin last_;      ///< of the epoch before this one; empty: none, or the store is known to be set back
  std::map<NodeId, Epoch> present_;
  ByPeer<Epoch> former_;
  std::optional<ResyncReason> needs_resync_;
};

}  // namespace inkmesh::core
