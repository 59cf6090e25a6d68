// Work on many updates of a document at once: what a client lacks, and the merge that replaces strokes. Pure functions, because large
// documents have it done on another thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "inkmesh/types.h"
#include "yjs/clocks.h"
#include "yjs/summary.h"
#include "yjs/update.h"

namespace inkmesh::node {

/// One compacted update that says all that `updates` say. `all`: of these.
std::string one_update(std::vector<yjs::Update>&& updates, const yjs::Summary& all);

/// Everything in `updates` that a client with this state vector and these deletions lacks, as one update.
std::string newer_update(const std::vector<SharedBytes>& updates, const yjs::StateVector& than,
                         const yjs::SharedDeletions& known);

struct MergeInput {
  std::vector<SharedBytes> recent;   ///< came since the last merge, each in one stroke
  std::vector<SharedBytes> earlier;  ///< the other updates
  bool makes_room = false;           ///< the document is full
};
struct Merged {
  std::string update;             ///< replaces all recent ones,
  std::vector<std::size_t> also;  ///< and these of the earlier ones. Empty update: nothing is merged
};
Merged merge_updates(const MergeInput& input);

}  // namespace inkmesh::node
