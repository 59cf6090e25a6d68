// Knows which strokes of a document are on enough disks. A node that sees a stroke does not know that: it may have come from a peer
// that has not written it yet. So the node publishes the stroke again, with its own client, op and data. The core recognizes it, and
// answers once there are enough copies. The copies of a stroke have all earlier ones of its origin, too.
#pragma once

#include <map>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/stroke.h"
#include "inkmesh/types.h"

namespace inkmesh::node {

class DocumentSafety {
 public:
  /// A stroke is visible here. Strokes of one origin come in order.
  void add(const StrokePtr& stroke);
  /// The origin's strokes up to there are on enough disks.
  void on_safe(const Origin& origin, Seq seq);

  /// All strokes that are visible now.
  const Cursor& heads() const {
    return heads_;
  }
  bool is_safe(const Cursor& heads) const {
    return safe_.covers(heads);
  }

  /// The last stroke of each origin whose strokes may not be safe, and about which nobody has asked yet.
  std::vector<StrokePtr> take_unsure();
  /// A question had no answer: all are to be asked again.
  void forget_questions() {
    asked_ = {};
  }

 private:
  Cursor heads_;
  Cursor safe_;
  Cursor asked_;
  std::map<Origin, StrokePtr> last_;  ///< of origins whose strokes may not be safe
};

}  // namespace inkmesh::node
