// An open document of a node: see documents.h, whose sources alone use this.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "documents/document_content.h"
#include "documents/document_safety.h"
#include "documents/documents.h"
#include "inkmesh/range_set.h"
#include "yjs/awareness.h"

namespace inkmesh::node {

struct Documents::Document {
  /// A person whose connection was lost keeps the cursor for so long, and may come back at any node.
  static constexpr MonotonicMs kLostMs = 3'000;
  /// An answer that is held back is looked at again after this time.
  static constexpr MonotonicMs kWakeMs = 500;
  /// For updates of which parts are missing.
  static constexpr std::size_t kUnfinishedBytesMax = std::size_t{64} << 20;

  Channel channel;
  ConnId conn = 0;
  std::uint64_t share = 0;  ///< the address that it counts for: that of the first one in `people`
  std::vector<Person*> people;
  Cursor seen;  ///< all strokes that came, also removals and gaps
  DocumentContent content{kUnfinishedBytesMax};
  yjs::Awareness awareness;
  bool live = false;             ///< the strokes of this node were read
  bool shown = false;            ///< they were once: people get each edit
  bool complete = false;         ///< no other node has more
  bool working = false;          ///< another thread works for it
  MonotonicMs opened_ms = 0;     ///< when it has subscribed first
  MonotonicMs subscribe_ms = 0;  ///< when to try again. 0: it has subscribed
  MonotonicMs close_ms = 0;      ///< nobody is there. 0: somebody is
  MonotonicMs wake_ms = 0;       ///< when to look at people whose answers are held back. 0: there are none
  MonotonicMs used_ms = 0;       ///< when somebody needed its updates last
  MonotonicMs look_ms = 0;       ///< its entry in looks_
  std::size_t memory_bytes = 0;  ///< as counted in documents_bytes_
  /// The document for newcomers, as it was there.
  SharedBytes whole;
  DocumentContent::Position whole_at;
  std::deque<std::pair<MonotonicMs, std::string>>
      lost;              ///< people whose connections were lost, and until when they may come back
  bool changed = false;  ///< it is in changed_
  // Saving.
  DocumentSafety safety;
  std::vector<std::pair<PersonKey, Cursor>>
      unconfirmed;  ///< edits without news, and the strokes that have what they say
  std::map<RequestId, std::pair<Origin, Seq>> questions;  ///< strokes that were published again
  MonotonicMs ask_ms = 0;                                 ///< when to do that once more. 0: not
  // Merging.
  MonotonicMs merge_ms = 0;  ///< when to merge. 0: not planned
  bool edited = false;       ///< by a person of this node, which therefore merges when the last one has left
  bool needs_room = false;   ///< an edit was refused since the last merge,
  DocumentContent::Position refused_at;     ///< when the content was this
  std::deque<std::string> merged;           ///< the data of strokes that are not published yet
  std::shared_ptr<const RangeSet> removes;  ///< what the last one of them removes
  std::size_t unanswered = 0;               ///< published ones

  /// `edits`: so many since the last merge are reason enough.
  bool wants_merge(std::size_t edits) const {
    const bool is_due = content.recent() >= edits || content.has_grown() || needs_room;
    return is_due && live && !working && !merging();
  }
  bool merging() const {
    return unanswered > 0 || !merged.empty();
  }
};

}  // namespace inkmesh::node
