// Tells the nodes how backups go, for `inkmesh status` and the alerts.
#pragma once

#include <functional>
#include <vector>

#include "cli/backup/backup_source.h"

namespace inkmesh::cli {

/// `notice` is called for each node, because an age grows meanwhile. Returns the nodes that have not answered. A backup does not depend on
/// this, so failures are only warnings.
std::vector<NodeId> tell_nodes(const CallCluster& call, const BackupAnswer& cluster,
                               const std::function<BackupNotice()>& notice, Console& console);

}  // namespace inkmesh::cli
