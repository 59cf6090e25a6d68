// Finds the deleted drawings whose titles are still in their owners' lists in this node's store. The node that deletes a drawing keeps the
// cleaning only in memory, so it may stop first. A device that was offline or a restored backup can also bring a title back.
#pragma once

#include <vector>

#include "inkmesh/index.h"
#include "store/common/store.h"

namespace inkmesh::node {

struct ListsSwept {
  std::vector<Channel> deleted;
  std::vector<HashRange> rest;  ///< for the next step. Empty: the sweep has ended
};

/// One step of the sweep, over the first channels in `ranges`. It reads the disk, so it is not for the loop. Throws as the store does.
ListsSwept sweep_lists(store::Store& store, std::vector<HashRange> ranges);

}  // namespace inkmesh::node
