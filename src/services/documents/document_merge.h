// The merge that replaces strokes of a document. A pure function, because large documents have it done on another thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "inkmesh/types.h"
#include "services/yjs/clocks.h"
#include "services/yjs/summary.h"
#include "services/yjs/update.h"

namespace inkmesh::node {

struct MergeInput {
  std::vector<SharedBytes> recent;   ///< came since the last merge, each in one stroke
  std::vector<SharedBytes> earlier;  ///< the other updates
  bool makes_room = false;           ///< the document is full
  bool keeps_deleted = false;        ///< the content of what is deleted stays, for snapshots
};
struct Merged {
  std::string update;             ///< empty: nothing is merged
  std::vector<std::size_t> also;  ///< the positions of the earlier updates that it replaces, ascending
  std::size_t recent = 0;         ///< it replaces this many recent updates, from the first one. May be 0
};
/// One merge, of a size that all nodes read. A large document may need several, so a full one can be given up only when nothing is merged.
/// Its memory does not grow with the number of structs in the document.
Merged merge_updates(const MergeInput& input);

}  // namespace inkmesh::node
