// Why a node's store needs a resync. For operators: the resync is the same for all reasons.
#pragma once

#include <string_view>

namespace inkmesh {

enum class ResyncReason {
  new_or_lost,        ///< the store is empty: a new node, or a lost disk
  other_list,         ///< the node list, replicas or ack have changed
  restored,           ///< the operator started the node with --restored
  copied,             ///< the files are a copy: a backup, or a moved folder
  lost_records,       ///< records are missing or damaged
  lost_epoch,         ///< a peer has met an epoch of this node that the store does not know
  set_back,           ///< a peer knows of commits or strokes of this node that the store lacks
  duplicate_node_id,  ///< another process ran as this node, and may have confirmed strokes that the store lacks
  unknown,            ///< the store was marked by another release
};

/// As it is stored and as /status shows it: `lost_records`.
std::string_view name_of(ResyncReason reason);
/// `unknown` for a text that is no name.
ResyncReason resync_reason(std::string_view name);

}  // namespace inkmesh
