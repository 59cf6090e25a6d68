// The decisions of `inkmesh apply`: what to do on which machine, and when the nodes have taken a change. Nothing here touches a machine.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "cli/admin/status_answers.h"
#include "cli/apply/machine_facts.h"

namespace inkmesh::cli::setup {

/// What the folder asks for.
struct WantedState {
  std::vector<NodeAt> listed;
  std::vector<NodeAt> removed;
  std::vector<NodeAt> former;  ///< earlier machines of nodes
  std::set<NodeId> joining;    ///< were added after the first set-up
  std::vector<std::string> balancers;
};

struct ApplyPlan {
  bool is_first_set_up = false;  ///< no machine has any of the nodes
  std::vector<NodeAt> stops;     ///< former machines, first of all
  std::vector<NodeAt> pauses;    ///< are stopped until their own installer starts them: see live_changes.h
  std::vector<NodeAt> installs;  ///< in their order
  std::vector<std::string> balancers;
  std::vector<NodeAt> retires;        ///< once the change is in force
  std::vector<NodeAt> dead;           ///< would be retired, but do not answer
  std::vector<std::string> left_out;  ///< members and balancers that do not answer
  bool awaits_nodes = true;           ///< false: a member is left out, so no change of the node list can end
};

/// Throws UsageError for a change that the cluster cannot make in one step, and std::runtime_error if a new machine does not answer.
ApplyPlan plan_changes(const WantedState& wanted, const FactsByHost& facts);

/// The node has loaded its cluster file, and uses the node list `listed`.
bool uses_folder(const NodeStatus& status, const std::set<NodeId>& listed);

/// Why a node that the cluster file lists must restart. Empty: it need not.
std::vector<std::string> reasons_to_restart(const NodeStatus& status);

/// It hands off or fetches strokes, which can take hours.
bool is_moving_strokes(const NodeStatus& status);

}  // namespace inkmesh::cli::setup
