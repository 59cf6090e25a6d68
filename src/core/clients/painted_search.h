// Finds the N strokes that a client paints before a place: a page that scrolls back, or the start of a plain stream with `last`.
//
// It walks backwards from that place, so its cost does not depend on what lies before or after. A limited number of searches have begun
// at a time, and only a few of them read. The rest wait in a fair queue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/fair_queue.h"
#include "core/clients/orphans.h"
#include "core/clients/removal_index.h"
#include "core/clients/walk_reads.h"
#include "core/log/basics.h"
#include "inkmesh/painting_place.h"

namespace inkmesh::core {

class PaintedSearch : Basics {
 public:
  struct Found {
    enum class End {
      exact,       ///< it has N strokes, all that are left, or all that fit into a page
      exhausted,   ///< it has given up behind tens of thousands of removed strokes
      unreadable,  ///< it has met a damaged record
    } end = End::exact;
    Strokes strokes = {};       ///< with Request::is_page; the oldest first
    PaintingPlace before = {};  ///< where the next search continues. The start: nothing older is painted
    Cursor start = {};          ///< a reader with this cursor gets the strokes that were found
    Cursor heads = {};          ///< the log that was searched
  };
  struct Request {
    ChannelRef log;
    std::size_t count = 0;
    std::optional<PaintingPlace> before;  ///< nothing: the newest strokes
    std::uint64_t share = 0;              ///< see ConnOpened
    bool is_page = false;                 ///< it returns the strokes, within the limits of a page
    /// Runs once, and never during find().
    std::function<void(Found&&)> then;
  };

  PaintedSearch(const Basics& basics, Orphans& orphans, RemovalIndex& removals)
      : Basics(basics), orphans_(orphans), removals_(removals) {}

  /// The caller has set DuplicateSearch::is_wanted, and waited for the channel's history. Returns a ticket for cancel().
  Ticket find(Request&& request);
  void cancel(Ticket ticket);

  /// At the end of a turn: starts and continues searches.
  void flush();

 private:
  struct Search : FairQueue::Member {
    Search(Ticket given_ticket, Request given) : ticket(given_ticket), request(std::move(given)) {}
    const Ticket ticket;
    Request request;
    std::optional<OrderedWalk> walk;
    Found found;
    std::size_t count = 0;          ///< of the strokes that it has found
    std::size_t bytes = 0;          ///< the same
    std::size_t unpainted = 0;      ///< entries that it has passed
    TimeUs needed_ts = kNumberMax;  ///< it waits until the index of removals covers this time
    bool is_reading = false;
  };

  void advance(Ticket ticket);
  void begin(Search& search);
  static void walk_back_from(Search& search, const Cursor& last);
  /// `then` runs unless the search is cancelled first.
  void ask_store(Search& search, Read read, std::function<void(Search&, const ReadDone&)> then);
  void on_window(Search& search, const WindowRead& read, const ReadDone& done);
  bool is_painted(const Search& search, const Stroke& entry) const;
  static bool is_full(const Search& search);
  void finish(Search& search);

  Orphans& orphans_;
  RemovalIndex& removals_;
  std::map<Ticket, Search> searches_;
  FairQueue waiting_;
  std::vector<Ticket> begun_;  ///< the one that has read longest ago is first
  std::size_t reads_ = 0;      ///< open at the store
};

}  // namespace inkmesh::core
