// The replay of a subscriber that has asked for the newest N strokes, from their count to its first `live`.
//
// The rule: that `live` has `complete: true` only if the subscriber then paints the newest N strokes of the drawing at its cursor. So the
// replay ends at the heads where the count began. Whatever has arrived since, such as a removal, follows after `live`.
//
// That is not enough if the counted part of the log may have changed, because a stroke has become a gap or turned out to be an orphan.
// The replay then continues to the present, which has the reason. If that includes a removal, the subscriber may paint fewer than N.
#pragma once

#include <cstdint>

#include "core/log/channel_log.h"
#include "inkmesh/cursor.h"
#include "inkmesh/stroke.h"

namespace inkmesh::core {

class NewestReplay {
 public:
  /// What was true before the count.
  struct Basis {
    bool is_complete = false;          ///< the visible strokes were the complete history
    std::uint64_t generation = 0;      ///< ChannelLogs::generation()
    std::uint32_t search_version = 0;  ///< DuplicateSearch::version
  };

  /// `counted`: the heads where the count began.
  NewestReplay(const Basis& basis, const Cursor& counted) : basis_(basis), counted_(counted), end_(counted) {}

  /// The subscriber gets the strokes up to here before `live`.
  const Cursor& end() const {
    return end_;
  }
  /// True if a subscriber that has reached end() paints the newest N strokes, provided that no orphan is among them.
  bool is_exact(const ChannelLogs& logs) const {
    return basis_.is_complete && basis_.generation == logs.generation() && !has_later_removal_;
  }

  /// Both may move end() forward.
  void on_sent(const ChannelLog& log, const Strokes& strokes);
  void check_duplicates(const ChannelLog& log);

 private:
  Basis basis_;
  const Cursor counted_;
  Cursor end_;
  bool has_later_removal_ = false;  ///< the subscriber was sent a removal that the count has not seen
};

}  // namespace inkmesh::core
