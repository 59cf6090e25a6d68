// Finds where a reader must start to paint the newest N strokes of a drawing ("From strokes to a drawing" in docs/reference/protocol.md).
//
// Each origin's log is walked backwards twice, and both walks share their pages:
//
//   for strokes    all origins together, in the order of painting, until N are found. It skips what is known to be removed, so a
//                  drawing that was cleared costs one page
//   for removals   only origins that have any, without skipping, and only as far as the stroke that is about to be counted
//
// The reader starts before the strokes that were found, and before every removal that is newer than they are. So it paints the end of
// the drawing, and nothing that is removed.
//
// A removal can be older than a stroke that it names, if its node had not seen that stroke and has a slower clock. The walk for removals
// therefore looks further back: by kLookBehind numbers, or by the error of the clocks if that is less. If the reader needs such a
// removal, the start moves back to it, and the reader paints more than N strokes.
//
// Copies of a stroke and versions of a shape count once, at the newest of them. Copies of a removed stroke must come as gaps
// (model/duplicates.h).
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/painting_place.h"
#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"

namespace inkmesh::core {

class NewestStrokes {
 public:
  static constexpr Seq kLookBehind = 100;

  /// The end of an origin's log.
  struct Head {
    Origin origin;
    Seq seq = 0;
    TimeUs ts = 0;  ///< of that entry, or later
    bool has_removals = false;
  };
  /// Entries that the search needs: at most about a thousand.
  struct Wanted {
    Origin origin;
    NumberRange seqs;
  };
  struct Start {
    Cursor cursor;
    std::optional<TimeUs> ts = {};  ///< of the oldest entry after the cursor. Nothing: there is none
    Cursor heads = {};              ///< where the count began
    bool has_enough = false;        ///< false: the drawing has fewer than N strokes
    PaintingPlace before = {};      ///< the strokes that the reader does not get lie before this place
  };

  /// `heads`: ascending by origin. `clock_error_us`: how much older than its stroke a removal can be.
  NewestStrokes(const std::vector<Head>& heads, std::size_t count, TimeUs clock_error_us);

  /// Nothing: the search has ended.
  const std::optional<Wanted>& wanted() const {
    return wanted_;
  }
  /// Takes the stroke or gap that has the first of the wanted numbers. Returns false, and ignores it, if it is another one.
  bool add(const Stroke& entry);
  /// The result, once nothing is wanted.
  Start start() const;

 private:
  /// In the order of painting.
  struct Place {
    TimeUs ts = 0;
    std::size_t log = 0;  ///< in logs_
    Seq seq = 0;

    bool operator<(const Place& other) const {
      return std::tie(ts, log, seq) < std::tie(other.ts, other.log, other.seq);
    }
  };
  /// A stroke or gap without its data.
  struct Entry {
    Seq first = 0;
    Seq seq = 0;
    TimeUs ts = 0;
    std::string shape;  ///< empty: there is nothing to paint
    std::shared_ptr<const RangeSet> removes;
  };
  struct ByLast {
    bool operator()(const NumberRange& a, const NumberRange& b) const {
      return a.last < b.last;
    }
  };
  struct Log {
    Head head;
    Seq start = 0;         ///< the result so far
    Seq page_numbers = 0;  ///< of its next page
    // The walk for strokes.
    std::vector<Entry> strokes;  ///< read and not passed, ascending
    Seq unread = 0;              ///< the highest number below these
    TimeUs unread_ts = 0;        ///< its time, or later
    std::priority_queue<NumberRange, std::vector<NumberRange>, ByLast> removed;
    // The walk for removals.
    Seq unsearched = 0;  ///< the highest number that it has not read
    TimeUs horizon = 0;  ///< it has come far enough for strokes after this time
  };

  void advance();
  /// The newest stroke that the log has left is here or before. The seq is 0 if none is left.
  Place place_of(std::size_t log) const;
  /// Runs `change`, and keeps walking_ in order.
  template <typename Change>
  void move(std::size_t log, const Change& change);
  bool skip_removed(const Place& next);
  void take_stroke(const Place& next);
  void pass_removals();
  bool is_needed(const Place& place, const RangeSet& removes) const;
  bool has_enough();
  void pass(const Place& place);
  void start_at(const Place& place);

  void want(std::size_t log, Seq last);
  void take_page(std::size_t log, Seq last);
  void add_removal(const Place& place, const std::shared_ptr<const RangeSet>& removes);
  /// Nothing: the name is not an origin of the drawing.
  std::optional<std::size_t> find(std::string_view origin) const;

  const std::size_t count_;
  const TimeUs clock_error_us_;
  std::vector<Log> logs_;
  std::set<Place> walking_;                                    ///< place_of() each log that may have strokes left
  std::set<std::pair<TimeUs, std::size_t>> horizons_;          ///< of each log that may have removals left
  std::map<Place, std::shared_ptr<const RangeSet>> removals_;  ///< read and not passed
  std::map<std::size_t, Seq> passed_;  ///< by log: where its start will be if the start moves back again
  std::set<std::string> shapes_;       ///< that the reader paints
  TimeUs newest_ts_ = 0;               ///< of the heads
  std::optional<Place> oldest_;        ///< of the entries after the start
  std::optional<Place> needed_;        ///< a removal that the walk must pass although it has enough strokes

  std::optional<Wanted> wanted_;
  std::size_t wanted_log_ = 0;
  std::vector<Entry> page_;  ///< the part of it that has come
};

/// The number of strokes from the time `since` on that a reader of these entries paints.
std::size_t count_painted(const Strokes& entries, TimeUs since);

}  // namespace inkmesh::core
