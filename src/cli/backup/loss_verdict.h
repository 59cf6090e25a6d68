// Decides whether a restored folder ends the warning about lost disks. It does only if it can hold the lost strokes, and nothing that the
// nodes know of holds more of them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/backup/manifest.h"
#include "cli/backup/node_statuses.h"

namespace inkmesh::cli {

/// What the cluster knows about the loss of which it warns.
struct LossFacts {
  std::vector<NodeId> nodes = {};  ///< that have lost data
  std::uint64_t ack = 1;           ///< the fewest stores that had a lost stroke
  TimeUs last_backup_us = 0;       ///< the start of the last complete backup before the loss; 0: none is known
};

/// `since_us`: see DiskLoss. The statuses were collected between the two times. These are by this machine's clock, which has also dated its backups.
LossFacts loss_facts(TimeUs since_us, std::uint64_t ack, const NodeStatuses& statuses, TimeUs asked_us,
                     TimeUs answered_us);

/// What a node's store says about itself.
struct StoreFacts {
  NodeId node = {};
  /// It needed no resync, and its node knew of no unresolved loss. Any store from after a loss fails one of the two.
  bool was_whole = false;
  TimeUs last_backup_us = 0;  ///< the start of the last complete backup that its node knew of; 0: none
};

// These two return why strokes may still be missing after the whole folder was restored, and what to restore next. Empty: the warning ends.

/// The backup is of this cluster, and has been complete.
std::string why_loss_remains(const Manifest& backup, const LossFacts& loss);
/// The store is of this cluster. `strokes`: those that the cluster has taken from it.
std::string why_loss_remains(const StoreFacts& store, std::uint64_t strokes, const LossFacts& loss);

}  // namespace inkmesh::cli
