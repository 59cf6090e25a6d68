// Decides whether a reader's cursor fits its channel. A cursor with a label does not fit in two cases:
//
//   the label is not the channel's
//   it is ahead in an origin that has ended, although the history is complete. So the reader has strokes that the cluster has lost
//
// A cursor without a label was saved from release 1.0.0 or built by hand, and may skip strokes on purpose. It is taken as it is.
//
// A node that is down may still have the missing strokes, and anybody can forge a cursor. So the reader starts over, which is always safe,
// and the node only counts these cursors.
#pragma once

#include <cstdint>
#include <optional>

#include "core/log/basics.h"
#include "inkmesh/cursor.h"
#include "inkmesh/effect.h"

namespace inkmesh::core {

class CursorChecks : Basics {
 public:
  explicit CursorChecks(const Basics& basics) : Basics(basics) {}

  /// True if the cursor fits whatever the channel's history is. Otherwise check() should wait for that.
  bool surely_fits(const ChannelLog& log, const Cursor& cursor) const;
  /// Unfolds the cursor. Returns the refusal, without a recipient, if it does not fit. `is_complete`: the node has the whole history.
  std::optional<SendError> check(const ChannelLog& log, Cursor& cursor, bool is_complete);
  /// True if the cursor has a label, and strokes of an ended origin that this node lacks.
  bool is_past_end(const ChannelLog& log, const Cursor& cursor) const;

  /// The cursors that were refused for lost strokes since the start, and the time of the last one.
  std::uint64_t ahead() const {
    return ahead_;
  }
  TimeUs last_ahead_us() const {
    return last_ahead_us_;
  }

 private:
  bool has_ended(const Origin& origin) const;
  void count_ahead(const ChannelLog& log);

  std::uint64_t ahead_ = 0;
  TimeUs last_ahead_us_ = 0;
};

/// The cursor as a client gets it. One that was built by hand gets no label while it is ahead of the node, so it keeps resuming.
Cursor labelled(const ChannelLog& log, Cursor cursor);

}  // namespace inkmesh::core
