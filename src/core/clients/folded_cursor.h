// A short form of a cursor, for the ids of a plain stream. Each of its events has an id, and the cursor of an old drawing has thousands
// of origins. Nearly all of them have ended, and the reader has all their strokes. Those are folded into two entries:
//
//   ~upto   a time. The reader has all strokes of each origin that is not listed and has no later stroke
//   ~sum    a checksum of these origins and their last numbers
//
// So any node can restore the cursor from its own heads, and knows whether the result is right. An origin counts as ended once a later
// origin of its node has strokes in the channel. If one folded origin has gained strokes all the same, the checksum tells which.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "core/log/channel.h"
#include "inkmesh/cursor.h"

namespace inkmesh::core {

class FoldedCursor {
 public:
  FoldedCursor(const ChannelLog& log, const Cursor& cursor);

  /// The reader gets `entry`, and has all older ones that the node has. `before`: its number for that origin so far.
  void advance(const ChannelLog& log, const Stroke& entry, Seq before);
  /// With few origins, this is the cursor itself.
  Cursor id() const;

 private:
  /// Folds only origins whose last stroke is older than `before_ts`.
  void fold(const ChannelLog& log, TimeUs before_ts);

  Cursor listed_;
  TimeUs upto_ = 0;  ///< 0: nothing is folded
  std::uint64_t sum_ = 0;
  std::map<NodeId, TimeUs, std::less<>>
      newest_;  ///< the time of each node's last stroke. Empty before the first fold()
};

/// The cursor that `id` stands for. Nothing: the node's heads do not fit its checksum.
std::optional<Cursor> unfolded(const ChannelLog& log, const Cursor& id);

}  // namespace inkmesh::core
