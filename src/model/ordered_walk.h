// Walks through a channel's log in the order of painting, forwards or backwards. The log is stored origin by origin, so this is a merge.
//
// The walk keeps no strokes, only a position and a time for each origin. So a reader that stalls holds little memory. In each step, the
// caller reads next_window(), gives the entries to merge(), and calls pass() for those that it has used. The others are read again.
//
// A window has the origins whose next entries come first. Three things adapt from step to step, so that little is read twice: the
// number of entries, to their size; the number of origins, to how many were written at the same time; and each origin's share, to its rate.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"

namespace inkmesh::core {

class OrderedWalk {
 public:
  enum class Direction { forward, backward };
  /// The entries of an origin past `after`, up to `last`.
  struct Part {
    Origin origin;
    Seq after = 0;
    Seq last = 0;
    TimeUs last_ts = 0;  ///< of the entry at `last`, or later
  };
  /// For each origin of `upto`: the entries past `after`, up to that number.
  struct Window {
    Cursor after;
    Cursor upto;
  };
  struct Merged {
    Strokes entries;                 ///< the next ones, in the walk's order. None if the step has only learned times
    std::vector<Origin> unreadable;  ///< origins whose next entry is missing although the read was not cut
  };

  /// `parts`: ascending by origin. `expected`: about how many entries the caller will pass, at least 1.
  OrderedWalk(Direction direction, std::vector<Part> parts, std::size_t expected = SIZE_MAX);

  bool has_ended() const {
    return open_.empty();
  }
  /// No entry that is left comes before this time, in the walk's direction. Not after the end.
  TimeUs next_ts() const;

  /// Not after the end.
  Window next_window() const;
  /// `entries`: those of the window, each origin's together and ascending. `is_cut`: some are missing because of `limit_bytes`.
  Merged merge(const Window& window, const Strokes& entries, bool is_cut, std::size_t limit_bytes);
  /// `entry`: the first one of the last merge() that was not passed yet.
  void pass(const Stroke& entry);
  /// Leaves out the rest of that origin.
  void skip(std::string_view origin);
  /// Leaves out the next entries of each origin, as far as the set has them. For a backward walk, and not between a window and its merge.
  void skip(const RangeSet& unwanted);

 private:
  struct Log : Part {
    TimeUs next_ts = 0;  ///< its next entry does not come before this time
    Seq weight = 0;      ///< its share of a window
  };
  /// The lowest one comes next.
  using Key = std::pair<TimeUs, std::size_t>;
  struct Run;

  Key key_of(TimeUs ts, std::size_t log) const;
  std::size_t log_of(const Key& key) const;
  std::size_t find(std::string_view origin) const;
  /// Runs `change`, and keeps open_ in order.
  template <typename Change>
  void move(std::size_t log, const Change& change);
  std::vector<Run> runs_in(const Strokes& entries) const;
  Strokes interleave(std::vector<Run>& runs) const;
  void adjust_shares(const std::vector<Run>& runs);
  void adjust_budget(const Strokes& entries, bool is_cut, std::size_t limit_bytes);

  bool is_forward_;
  std::vector<Log> logs_;
  std::set<Key> open_;  ///< the logs with entries left, by Log::next_ts
  Seq budget_;          ///< how many numbers a window may have
  Seq share_max_;       ///< how many of them one origin may have
  std::size_t width_;   ///< how many origins
};

}  // namespace inkmesh::core
