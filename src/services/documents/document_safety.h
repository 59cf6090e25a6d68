// Knows which strokes of a document are on `ack` disks. A node that sees a stroke does not know that: it may have come from a peer
// that has not written it yet. So the node publishes the stroke again, with its own client, op and data. The core recognizes it, and
// answers once there are enough copies. The copies of a stroke have all earlier ones of its origin, too.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <utility>

#include "inkmesh/cursor.h"
#include "inkmesh/stroke.h"
#include "inkmesh/types.h"
#include "services/documents/document_context.h"

namespace inkmesh::node {

class DocumentSafety {
 public:
  /// Stands for the strokes that were visible at some time. Later barriers have higher numbers. 0: for no strokes.
  using Barrier = std::uint64_t;

  /// `conn`, `channel`: of the document.
  DocumentSafety(DocumentContext& context, ConnId conn, Channel channel)
      : context_(context), conn_(conn), channel_(std::move(channel)) {}

  /// A stroke is visible here. Strokes of one origin come in order.
  void add(const StrokePtr& stroke);

  /// A barrier for all strokes that are visible now. Asks the core about them.
  Barrier barrier();
  /// True when all of its strokes are on `ack` disks.
  bool has_passed(Barrier barrier) const {
    return barrier <= passed_;
  }
  /// The last such barrier.
  Barrier passed() const {
    return passed_;
  }

  /// Takes any acknowledgement for the document's connection.
  void on_ack(const SendAck& ack);
  /// Takes any refusal of a publish.
  void on_refused(RequestId id);
  /// Repeats refused questions when that is due.
  void advance();

 private:
  void on_safe(const Origin& origin, Seq seq);
  void ask();

  DocumentContext& context_;
  const ConnId conn_;
  const Channel channel_;
  Cursor visible_;
  Cursor safe_;
  Cursor asked_;
  std::map<Origin, StrokePtr> last_;  ///< of origins whose strokes may not be safe
  std::map<RequestId, std::pair<Origin, Seq>> questions_;
  MonotonicMs ask_ms_ = kNoDeadline;
  std::deque<std::pair<Barrier, Cursor>> open_;  ///< ascending
  Barrier last_barrier_ = 0;
  Barrier passed_ = 0;
};

}  // namespace inkmesh::node
