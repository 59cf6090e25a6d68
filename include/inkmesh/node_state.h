// What a node remembers about itself and its cluster from one process to the next. It is one record in the store, so a crash keeps all of a
// change or none of it.
//
//   load_state() --> plan_start() --> entries_at_start() --> CoreSettings::state --> a MetaEntry after each turn that changes it
//
// These functions are pure, and any thread may call them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/config.h"
#include "inkmesh/effect.h"
#include "inkmesh/mesh_message.h"
#include "inkmesh/node_list.h"
#include "inkmesh/resync_reason.h"

namespace inkmesh {

/// A node that is listed, or once was.
struct KnownNode {
  struct GivenUp {
    TimeUs since_us = 0;
    unsigned drawings_percent = 0;  ///< see ListChangeStatus::at_risk_percent
    bool is_replaced = false;       ///< a node with another disk has its id now
  };

  NodeSettings entry = {};       ///< from the last cluster file that had the node. Its id is empty if that is not known
  Epoch epoch = {};              ///< of its last process that this node has met; empty: none
  StorePosition witnessed = {};  ///< how far its store had come when it last told this node
  bool has_left = false;         ///< through a change of the node list
  bool has_removed_us = false;   ///< it has reported that this node is no longer in its cluster file
  std::optional<GivenUp> given_up = {};
};

struct NodeState {
  ClusterId cluster = {};
  std::string address = {};  ///< the mesh address at which the node ran last; empty: unknown

  /// The hash of the node list with whose nodes the store was compared. 0: it needs a resync, for `resync_reason`.
  std::uint64_t complete_for = 0;
  ResyncReason resync_reason = ResyncReason::new_or_lost;
  /// The last processes of this node, oldest first, each with the position at which it left the store. The number of the last one is set
  /// by its successor.
  std::vector<StorePosition> processes = {};

  /// The node list in force. Nothing: the store is new, the node has left the cluster, or an earlier release has not kept the list.
  std::optional<NodeList> list = {};
  /// The hash of the list to which all nodes have begun to move their strokes. It stays afterwards, except as in led_change.h. 0: none.
  std::uint64_t agreed_list = 0;
  /// The hash of a list under which strokes may have been acknowledged here before the store was complete. 0: none.
  std::uint64_t acknowledged_under = 0;
  /// Peers may have this list although none is recorded: it was changed by a reload, or a process has ended with kFirstRunEntry set.
  bool is_list_used = false;

  std::map<NodeId, KnownNode> nodes = {};  ///< including this one

  /// An empty record if the node is not known.
  const KnownNode& node(const NodeId& id) const;
  bool has_met(const NodeId& id) const {
    return !node(id).epoch.empty();
  }
  bool has_met_nobody() const;
  /// Nothing can depend on the node's list yet, so an error in its first cluster file is easy to correct.
  bool is_unused() const {
    return has_met_nobody() && complete_for == 0 && cluster.value == 0 && !is_list_used;
  }
  /// The nodes with KnownNode::has_removed_us.
  std::vector<NodeId> removed_by() const;
  /// The nodes that this one has met, that are not `listed`, and that have neither left nor been given up.
  std::vector<NodeId> unaccounted(const std::vector<NodeId>& listed) const;

  /// The store was copied or restored, and has not been compared with its peers since.
  bool is_copy() const {
    return complete_for == 0 && (resync_reason == ResyncReason::copied || resync_reason == ResyncReason::restored);
  }
  void require_resync(ResyncReason reason) {
    complete_for = 0;
    resync_reason = reason;
  }
};

// ---- in the store ---------------------------------------------------------------------------------------------------

/// The meta entry with the record. It grows with the node list, so kMetaBytesMax does not limit it.
inline constexpr const char* kStateEntry = "state";
/// Set before a process runs on an unused store, and emptied when it ends in order. A hanging disk may record none of the peers that it meets.
inline constexpr const char* kFirstRunEntry = "first run";

/// One line of text with a checksum.
std::string encode_state(const NodeState& state);
/// Nothing: the text is damaged, or a later release has written it.
std::optional<NodeState> decode_state(std::string_view text);

/// True unless the last process on this store has left a record. Releases up to 0.3.0 kept the state in separate entries and a file.
bool predates_state(const std::map<std::string, std::string>& meta);
/// Reads the state from the meta entries of a store of any release, including a loss that the store has found itself (kCompleteMark).
/// A damaged record counts as lost records. `kept_list`: the node list that an earlier release has left in a file, if predates_state().
NodeState load_state(const std::map<std::string, std::string>& meta,
                     const std::optional<ClusterConfig>& kept_list = std::nullopt);
/// What the caller must store, in this order, before the core runs with `state`.
std::vector<MetaEntry> entries_at_start(const NodeState& state);

// ---- the start ------------------------------------------------------------------------------------------------------

/// What a starting node knows besides its state.
struct StartFacts {
  NodeId self;
  NodeList file;             ///< the list in the cluster file, which may lack `self`
  std::string address = {};  ///< of this node's mesh port in that file; empty: it is not listed
  bool is_empty = false;     ///< the store has neither drawings nor deletions
};

struct StartPlan {
  enum class Refusal {
    none,
    not_listed,  ///< the node is neither in the file nor on a list that it has yet to leave
    unknown_list,  ///< the file lacks nodes that may have the only copies of strokes, and the store does not have the former list
  };
  Refusal refusal = Refusal::none;
  /// Without a refusal, `state.list` is the list to start with. If the file has another one, the node changes to that as after a reload.
  NodeState state;
};

/// Decides with which cluster id and node list a node starts.
StartPlan plan_start(NodeState state, const StartFacts& facts);

/// Equal for lists with the same homes and quorums. Never call it for a list that a cluster file could not have.
std::uint64_t hash_of(const NodeList& list);
/// The list as release 0.1.0 saw it, which knew no machines or zones.
inline NodeList without_places(const NodeList& list) {
  return {list.nodes, list.replicas, list.ack};
}

}  // namespace inkmesh
