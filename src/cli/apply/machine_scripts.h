// The scripts that `inkmesh apply` puts together for the machines.
#pragma once

#include <string>
#include <vector>

#include "cli/apply/machine_facts.h"
#include "cli/init/setup_folder.h"

namespace inkmesh::cli::setup {

std::string with_arguments(const std::vector<std::string>& arguments, const char* script);

/// Runs `command` in a copy of a subfolder. The copy is in memory, and the lock waits for the script of an earlier run.
std::string installer_script(const Folder& folder, const std::string& subfolder, const std::string& command);

/// The second survey, whose questions depend on the machine's cluster file: the stores and the state of `nodes`. It changes nothing.
std::string inspection_script(const MachineFacts& machine, const std::vector<NodeId>& nodes,
                              const ClusterConfig& cluster);

/// Lines that set INKMESH_TOKEN. A server that leaves does not get a new secret, so it could sign no valid token itself.
std::string token_preamble(const Folder& folder, ClusterConfig cluster);

/// Prints the lines "running", "replaced" (its program) and "waiting" (for its turn after an upgrade) if they hold, and then the node's status.
/// A node whose admin address has changed still answers at its client address.
std::string watch_script(const NodeSettings& node);

}  // namespace inkmesh::cli::setup
