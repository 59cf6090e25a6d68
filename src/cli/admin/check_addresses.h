// The addresses of a cluster file: which of them keep the nodes from reaching each other.
#pragma once

#include "cli/admin/check_files.h"
#include "inkmesh/config.h"
#include "node/process/host_names.h"

namespace inkmesh::cli {

/// How the names of the file resolve on this machine. Without `own` this may be any machine, so no name server is asked.
node::HostAddresses resolve_names(const ClusterConfig& cluster, const NodeId& own);

/// `own`: the node of this machine; empty: unknown. `known`: how the names resolve on this machine. A tunnel can make a loopback
/// address right, so only the node's own name is a mistake, and everything else is a warning.
FileFindings check_addresses(const ClusterConfig& cluster, const NodeId& own, const node::HostAddresses& known);

}  // namespace inkmesh::cli
