// The cluster's record of the last time that it may have lost acknowledged strokes with its disks. See core/sync/disk_losses.h.
#pragma once

#include <cstddef>
#include <vector>

#include "inkmesh/types.h"

namespace inkmesh {

/// Nodes that together could have acknowledged a stroke have lost data, and none of them had resynced before the last one lost it.
struct DiskLoss {
  static constexpr std::size_t kNodesMax = 50;

  TimeUs since_us = 0;             ///< when a node noticed it, and later than any earlier loss. 0: there has been none
  bool is_resolved = false;        ///< the operator has restored a backup, or has given up the strokes
  std::vector<NodeId> nodes = {};  ///< by id, at most kNodesMax
};

}  // namespace inkmesh
