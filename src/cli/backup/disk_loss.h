// Ends the warning that strokes may be missing because too many disks were lost. core/sync/disk_losses.h is the nodes' side.
#pragma once

#include "cli/backup/backup_source.h"

namespace inkmesh::cli {

/// Tells each node that answers to end its warning about the loss with that DiskLoss::since_us. The others learn it from their peers.
/// Returns the time of the latest loss of which any node still warns; 0: none does.
TimeUs resolve_disk_loss(const CallCluster& call, TimeUs since_us);

inline TimeUs unresolved_disk_loss(const CallCluster& call) {
  return resolve_disk_loss(call, 0);
}

}  // namespace inkmesh::cli
