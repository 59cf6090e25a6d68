// What inkmesh status says about restarts, and about how many machines may fail.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/admin/status_answers.h"

namespace inkmesh::cli {

struct RestartState {
  bool is_in_progress = false;       ///< the node is stopping or starting
  std::vector<std::string> reasons;  ///< for a pending restart: see awaiting_restart()

  /// "in progress", "pending" or "none".
  const char* name() const {
    return is_in_progress ? "in progress" : reasons.empty() ? "none" : "pending";
  }
};

RestartState restart_state_of(const NodeAnswer& node);

/// On a server, adds what its nodes cannot tell: a node is silent while it opens its store, and one of 1.0.0 does not check its program.
void inspect_own_services(const ClusterConfig& cluster, std::vector<NodeAnswer>& nodes);

/// For Verdict::notes. A pending program is no problem, because an operator may restart one node at a time and check the status in between.
std::vector<std::string> restart_notes(const std::vector<NodeAnswer>& nodes);

/// `fault_tolerance` of the node that reaches most machines. Nothing: only nodes of 1.0.0 have answered. It refers to `nodes`.
std::optional<JsonObject> fault_tolerance_in(const std::vector<NodeAnswer>& nodes);

/// A sentence about the result of fault_tolerance_in().
std::string fault_tolerance_line(const JsonObject& tolerance);

}  // namespace inkmesh::cli
