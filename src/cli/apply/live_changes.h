// Which changes of the cluster file work while people draw. Nothing here touches a machine.
//
// Most settings take a reload or a rolling restart. Ports, addresses between nodes and keys do not: as soon as the new file is installed,
// firewalls and peers use the new values, and the running node is cut off. So that node is paused: it stops, its clients move, the other
// machines get the file, and its own installer starts it last. That works for one machine at a time. With all nodes stopped, any change works.
#pragma once

#include <string>
#include <vector>

#include "cli/apply/apply_plan.h"

namespace inkmesh::cli::setup {

/// Adds the pauses to `plan`. Throws UsageError, with the way that works, for a change that would stop people from drawing or strand a store.
/// `cluster` and `balancer_file`: of the folder.
void plan_live_change(ApplyPlan& plan, const WantedState& wanted, const FactsByHost& facts,
                      const ClusterConfig& cluster, const std::string& balancer_file);

/// Why a node that keeps running during the installation must restart afterwards, such as "keep". Empty: a reload is enough.
std::vector<std::string> restart_reasons(const MachineFacts& machine, const NodeId& node, const ClusterConfig& cluster);

}  // namespace inkmesh::cli::setup
