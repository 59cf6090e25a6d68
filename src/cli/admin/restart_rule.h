// Whether a node may be restarted now, and whether it is back. `inkmesh restart` and `inkmesh apply` differ only in how they ask the nodes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/admin/status_answers.h"

namespace inkmesh::cli {

/// What is known about a listed node.
struct NodeView {
  /// Of a node that has given its whole status.
  static NodeView of(NodeStatus status);

  NodeId id;
  bool runs = false;
  std::string why_unready = {};           ///< empty: it accepts clients, as far as can be told
  std::optional<NodeStatus> status = {};  ///< nothing: it is silent, or a firewall or a missing token hides its status
};

/// Why the node is not in step. Empty: it accepts clients, reaches the current process of each other node, and has all that those hold for it.
std::string why_behind(const NodeView& node, const std::vector<NodeView>& all);

/// False if the other nodes need not be in step for its restart, because they might wait for it forever: it accepts no clients, as with
/// a full store, or its links need the restart.
bool is_serving(const NodeView& node, const std::vector<NodeView>& all);

/// Empty: the node may be restarted now. So at most one node is away at a time, also on a machine with several.
std::string why_no_restart(const NodeView& node, const std::vector<NodeView>& all);

inline constexpr const char* kProgramReason = "the program";

/// What waits for the node's next start: kProgramReason, and keys of the cluster file.
std::vector<std::string> awaiting_restart(const NodeStatus& status);

}  // namespace inkmesh::cli
