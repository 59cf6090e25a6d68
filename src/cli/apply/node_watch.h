// Waits until the nodes use a folder that was installed, and restarts those whose settings or program need it, one at a time.
#pragma once

#include <string>
#include <vector>

#include "cli/apply/apply_plan.h"
#include "cli/apply/machines.h"

namespace inkmesh::cli::setup {

/// `preamble`: lines of a script that set INKMESH_TOKEN. Throws std::runtime_error with the cluster's problems if the nodes make no progress for
/// two minutes.
void await_nodes(const Machines& machines, const ClusterConfig& cluster, const std::vector<NodeAt>& listed,
                 const std::string& preamble);

}  // namespace inkmesh::cli::setup
