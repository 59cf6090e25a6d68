// Finds the N strokes that a client paints before a place: the start of a reader with `last`, or a page that scrolls back.
//
// It walks backwards through a snapshot of the channel's view, and skips what is removed without reading it. So its cost does not depend
// on what lies before or after, and it never starts over. A limited number of searches have begun at a time, and only a few of them read.
// The rest wait in a fair queue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/fair_queue.h"
#include "core/clients/orphans.h"
#include "core/clients/version_scans.h"
#include "core/clients/walk_reads.h"
#include "core/log/basics.h"
#include "inkmesh/painting_place.h"

namespace inkmesh::core {

/// What a search has counted. A reader that gets the entries up to these heads paints the newest N strokes.
struct Count {
  ViewSnapshot at;
  RangeSet strokes = {};

  /// False if a counted stroke has become one of these gaps, or the orphans have changed.
  bool holds(const ChannelLog& log, const Strokes& entries) const;
};

class PaintedSearch : Basics {
 public:
  enum class For {
    start,  ///< of a reader that applies the rules of painting. Copies and versions count once, at the newest of them
    plain_start,  ///< of a plain stream
    plain_page,   ///< it returns the strokes, within the limits of a page
  };
  struct Found {
    /// It has met a damaged record, and all else is empty. Nobody knows what that record is, so a reader starts at the first stroke.
    bool is_unreadable = false;
    Strokes strokes = {};       ///< of a page; the oldest first
    PaintingPlace before = {};  ///< where the next search continues. The start: nothing older is painted
    Cursor start = {};  ///< a reader with this cursor gets the strokes that were found, and the removals that it needs
    std::optional<TimeUs> ts = {};  ///< of the oldest of those
    Count count = {};
  };
  struct Request {
    ChannelRef log;
    For purpose = For::start;
    std::size_t count = 0;
    std::optional<PaintingPlace> before;  ///< nothing: the newest strokes
    std::uint64_t share = 0;              ///< see ConnOpened
    /// Runs once, and never during find().
    std::function<void(Found&&)> then;
  };

  PaintedSearch(const Basics& basics, Orphans& orphans, VersionScans& versions)
      : Basics(basics), orphans_(orphans), versions_(versions) {}

  /// The caller has waited for the channel's history, and set ViewSearch::is_wanted for a plain reader. Returns a ticket for cancel().
  Ticket find(Request&& request);
  void cancel(Ticket ticket);

  /// At the end of a turn: starts and continues searches.
  void flush();

 private:
  struct Search : FairQueue::Member {
    Search(Ticket given_ticket, Request given) : ticket(given_ticket), request(std::move(given)) {}
    const Ticket ticket;
    Request request;
    Ticket last_append =
        0;  ///< the walk begins when the store has answered it, so that it has what was visible at the request
    std::optional<OrderedWalk> walk;
    Found found;
    std::size_t count = 0;                ///< of the strokes that it has found
    std::size_t bytes = 0;                ///< the same
    std::set<std::string> shapes;         ///< the same, with For::start
    std::optional<PaintingPlace> needed;  ///< a removal that the walk must pass although it has enough strokes
    TimeUs needed_ts = kNumberMax;        ///< it waits until the versions are known from this time on
    MonotonicMs waited_ms = 0;            ///< for repairs
    MonotonicMs read_ms = 0;              ///< when it may read again
    bool is_reading = false;
  };

  void advance(Ticket ticket);
  void begin(Search& search);
  static void walk_back_from(Search& search, const Cursor& last);
  /// `then` runs unless the search is cancelled first.
  void ask_store(Search& search, Read read, std::function<void(Search&, const ReadDone&)> then);
  void on_window(Search& search, const WindowRead& read, const ReadDone& done);
  void on_unreadable(Search& search);
  void count_plain(Search& search, const Strokes& entries);
  void count_shapes(Search& search, const Strokes& entries);
  static void drop_withheld(Search& search);
  static bool pass(Search& search, const Stroke& entry);
  static bool has_start(Search& search, const PaintingPlace& passed);
  void finish(Search& search);

  Orphans& orphans_;
  VersionScans& versions_;
  std::map<Ticket, Search> searches_;
  FairQueue waiting_;
  std::vector<Ticket> begun_;  ///< the one that has read longest ago is first
  std::size_t reads_ = 0;      ///< open at the store
};

}  // namespace inkmesh::core
