// Turns the options of `inkmesh dev` into a cluster file. The user never writes that file, so its errors are reported for an option.
#pragma once

#include "cli/common/commands.h"
#include "inkmesh/config.h"

namespace inkmesh::cli {

/// Where the nodes reach each other, and where programs on this machine reach them.
constexpr const char* kDevHost = "127.0.0.1";

/// The cluster file for nodes ws1, ws2, … on loopback, with their data in `arguments.folder`. With `arguments.network`, which needs
/// `arguments.advertise`, the client ports are open to the network. Throws UsageError, whose text begins with the option at fault.
ClusterConfig plan_cluster(const DevArguments& arguments);

}  // namespace inkmesh::cli
