// What is left of a write-ahead log with damaged entries. Strokes that share an entry also share its checksum. Their running
// hashes tell which of them is damaged.
#pragma once

#include <vector>

#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "store/wal/wal.h"

namespace inkmesh::store {

/// The strokes to store, in the order of each origin. Numbers between them may be missing. `stored`: the heads of all channels
/// in the tables.
std::vector<Append::Item> strokes_of_damaged_log(RecoveredWal&& recovered, const std::vector<StoredHead>& stored);

}  // namespace inkmesh::store
