// Decides what a plain stream gets of each entry. Its reader only appends, so the node applies the rules of painting for it.
#pragma once

#include <utility>

#include "core/clients/folded_cursor.h"
#include "core/log/channel.h"
#include "inkmesh/effect.h"

namespace inkmesh::core {

/// For one reader, or for several that have the same cursor.
class PlainEvents {
 public:
  /// `quiet`: the reader is told of no removal up to here, because it has got none of the strokes that they name.
  PlainEvents(const ChannelLog& log, const Cursor& cursor, Cursor quiet = {})
      : id_(log, cursor), quiet_(std::move(quiet)) {}

  /// Moves `cursor` past the entry, and adds the entry's event to `out` if it has one.
  void pass(const ChannelLog& log, const StrokePtr& entry, Cursor& cursor, DeliverPlain& out);

 private:
  FoldedCursor id_;
  const Cursor quiet_;
};

}  // namespace inkmesh::core
