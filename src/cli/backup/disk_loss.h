// Ends the warning that strokes may be missing because too many disks were lost. core/sync/disk_losses.h is the nodes' side.
#pragma once

#include <optional>

#include "cli/backup/backup_source.h"

namespace inkmesh::cli {

/// Tells each node that answers to end its warning about the loss with that DiskLoss::since_us. The others learn it from their peers.
/// Returns the time of the latest loss of which any node still warns; 0: none does. Throws std::runtime_error if no node answers.
TimeUs resolve_disk_loss(const CallCluster& call, TimeUs since_us);

/// The same time, without ending a warning. Nothing: no node answers.
std::optional<TimeUs> unresolved_disk_loss(const CallCluster& call);

/// For Manifest::after_loss_us. 0 also if the node runs release 0.4.0, which notices no losses. Any other failure throws.
TimeUs disk_loss_before_backup(const CallCluster& call);

}  // namespace inkmesh::cli
