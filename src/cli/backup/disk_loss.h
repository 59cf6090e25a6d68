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

/// For Manifest::after_loss_us, after a complete run. 0 only if the nodes that deny a loss have all acknowledged strokes: they then include
/// one of the lost nodes, which knows of the loss by the end of its resync. Nothing: too few nodes have answered, or the requests have failed.
std::optional<TimeUs> disk_loss_before_backup(const CallCluster& call);

}  // namespace inkmesh::cli
