// Which of a document's stored updates a node merges next. Their sizes grow geometrically, so a document has few of them,
// and a byte is rewritten only a few times. An update is also merged when that frees a good part of its bytes.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "inkmesh/types.h"
#include "services/yjs/clocks.h"
#include "services/yjs/update.h"

namespace inkmesh::yjs {

struct StoredUpdate {
  std::size_t bytes = 0;        ///< as written
  std::size_t parts = 0;        ///< Update::parts(), about as it is after a merge
  std::size_t waste_bytes = 0;  ///< about the part of `bytes` that a merge drops: deleted content, or all of a copy
  bool has_copies = false;      ///< others are copies of it. They go only if it is merged with them
  bool is_oversized = false;    ///< it has more than kPartsMax parts before a merge too
};

/// `deleted`: the deletions whose content a merge drops.
StoredUpdate weigh(std::string_view update, const Deletions& deleted);

/// Nodes that merge at the same time each store the result. This marks one update and its copies in `stored`, if there are any.
/// `stored` and `updates`: the same updates, in the same order.
void mark_copies(const std::vector<SharedBytes>& updates, std::vector<StoredUpdate>& stored);

/// True when one merge can take recent updates with this sum of bytes and parts.
bool fits_one_merge(const StoredUpdate& sum);

/// A typed letter takes 24 bytes, and one or two once it is merged. So a node first merges and compacts all updates that
/// have come since the last merge: `recent`. This function says which of the earlier ones to merge with it: their
/// positions in `earlier`, ascending. `makes_room`: the document is full, so any waste is worth a merge.
///
/// An update that needs several strokes counts as an earlier one from the begin. Otherwise an image would be rewritten
/// because of the letters beside it. Before a merged update replaces others, make sure that it has at most kPartsMax parts.
std::vector<std::size_t> merge_with(const StoredUpdate& recent, const std::vector<StoredUpdate>& earlier,
                                    bool makes_room = false);

/// The earlier updates to merge without any recent ones, so that most bytes are freed: their positions, ascending. This reaches updates
/// that are too large for merge_with().
std::vector<std::size_t> most_wasteful(const std::vector<StoredUpdate>& earlier, bool makes_room);

}  // namespace inkmesh::yjs
