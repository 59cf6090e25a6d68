// The reads of an OrderedWalk: from memory where the node has the entries, and else from the store.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "core/log/channel.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "model/ordered_walk.h"

namespace inkmesh::core {

/// The channel's entries past `after` and up to `upto`.
std::vector<OrderedWalk::Part> parts_between(const ChannelLog& log, const Cursor& after, const Cursor& upto);

/// One step of a walk.
class WindowRead {
 public:
  /// The walk has not ended.
  WindowRead(const ChannelLog& log, const OrderedWalk& walk, std::size_t limit_bytes);

  /// What the store has to add. Nothing: all is in memory.
  const std::optional<Read>& stored() const {
    return stored_;
  }
  /// `done`: the store's answer, or an empty one if it was not asked. Strokes that clients must not get come as gaps.
  /// `at`: see View::for_reader().
  OrderedWalk::Merged merge(const ChannelLog& log, OrderedWalk& walk, const ReadDone& done,
                            const ViewSnapshot* at = nullptr) const;

 private:
  OrderedWalk::Window window_;
  std::size_t limit_bytes_;
  Strokes recent_;
  bool is_cut_ = false;  ///< `recent_` has reached the limit
  std::optional<Read> stored_;
};

}  // namespace inkmesh::core
