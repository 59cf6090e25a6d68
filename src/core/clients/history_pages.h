// Pages of a channel's history, for HTTP.
//
//   request             the channel is complete,           the store                    no gaps, or nobody
//   --------> waiting ----------------------------> reading ----------> has answered ------------------------> HistoryPage
//                       or no more can be had, or                       |                 asked for them            ^
//                       kAnswerMs have passed                           | removed strokes are asked for             |
//                                                                       +-------------> filling --------------------+
//                                                                           all peers have answered, or kAnswerMs have passed
//
// A request for the newest strokes gets its start from NewestStarts before the read. With removed strokes it starts at the time of the
// oldest of them, so that it has all that was drawn or removed since. The drawing can change between the search and the read, so a page
// that would be complete is counted again, and the search is repeated if it falls short.
//
// A plain page, such as one that scrolls back, is the result of a PaintedSearch, and needs no further read.
//
// Filling: this node's store has put the removed strokes of its own history in place of gaps. For the gaps that are left, the other
// holders of the channel are asked: this node may have come later, or have lost its disk.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/clients/cursor_checks.h"
#include "core/clients/newest_starts.h"
#include "core/clients/orphans.h"
#include "core/clients/painted_search.h"
#include "core/log/basics.h"
#include "core/sync/catch_up.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/mesh_message.h"

namespace inkmesh::core {

class HistoryPages : Basics {
 public:
  /// `pages_max`: requests that wait for their answer. More are refused.
  HistoryPages(const Basics& basics, CatchUp& catch_up, CursorChecks& cursors, Orphans& orphans, NewestStarts& newest,
               PaintedSearch& painted, std::size_t pages_max)
      : Basics(basics),
        catch_up_(catch_up),
        cursors_(cursors),
        orphans_(orphans),
        newest_(newest),
        painted_(painted),
        pages_max_(pages_max) {}

  /// Answered by one HistoryPage.
  void request(HistoryRequest request);
  void on_run(NodeIx peer, const HistoryRun& part);
  void on_done(NodeIx peer, const HistoryDone& done);
  /// At the end of a turn: the channels of the first waiting pages may be complete now. The others wait for the next tick.
  void flush();
  void tick();

  std::size_t pending() const {
    return waiting_.size() + searches_ + reads_ + queue_.size() + removed_queue_.size() + fillings_.size();
  }

 private:
  /// The search that has found a page's start.
  struct NewestSearch {
    /// The strokes that the page must paint. 0: the drawing has fewer, or the page need not be counted.
    std::uint32_t count = 0;
    std::uint32_t asked = 0;    ///< the request's `last`
    TimeUs ts = 0;              ///< of the start
    bool was_complete = false;  ///< the history, when the search began
    bool is_premature = false;  ///< it was not, and the start skips strokes
    unsigned repetitions = 0;
    std::optional<PaintingPlace> before = {};  ///< see HistoryPage
  };
  struct PendingPage {
    ChannelRef log;
    HistoryRequest request;
    CatchUp::Round round = 0;
    MonotonicMs until_ms = 0;
    bool complete = false;             ///< everything was committed when the read began
    std::uint32_t search_version = 0;  ///< DuplicateSearch::version at that time
    NewestSearch newest = {};
  };
  using Place = std::pair<Origin, Seq>;
  struct Filling {
    ChannelRef log;
    HistoryPage page;
    Cursor after;                      ///< where it begins
    RangeSet forgotten;                ///< see ReadDone
    std::vector<NodeIx> asked;         ///< and silent
    std::vector<NodeIx> missing;       ///< nodes without whose answer strokes may be missing
    std::map<Place, StrokePtr> found;  ///< removed strokes
    std::map<NodeIx, Place> last;      ///< of each answer
    std::optional<Place> end;          ///< some answer is not whole behind this place
    MonotonicMs until_ms = 0;
  };

  bool is_complete(ChannelLog& log, const PendingPage& page) const;
  bool waits(const PendingPage& page) const;
  void start(PendingPage page);
  void find_newest(PendingPage page);
  void find_painted(PendingPage page);
  /// The number of strokes that the page lacks for `last`.
  static std::size_t shortfall(const PendingPage& asked, const HistoryPage& page);
  void repeat_search(PendingPage page, std::size_t shortfall);
  void read(PendingPage page);
  void on_read(const PendingPage& asked, const ReadDone& done);
  void read_next();
  void fill(HistoryPage page, const ReadDone& done);
  void finish(Filling filling);
  void answer(HistoryPage page);

  CatchUp& catch_up_;
  CursorChecks& cursors_;
  Orphans& orphans_;
  NewestStarts& newest_;
  PaintedSearch& painted_;
  const std::size_t pages_max_;
  std::vector<PendingPage> waiting_;       ///< for their channel to be complete
  std::size_t searches_ = 0;               ///< at NewestStarts and PaintedSearch
  std::size_t reads_ = 0;                  ///< open at the store
  std::deque<PendingPage> queue_;          ///< for a read
  std::deque<PendingPage> removed_queue_;  ///< the same, with removed strokes
  std::size_t removed_reads_ = 0;
  std::map<Ticket, Filling> fillings_;
};

}  // namespace inkmesh::core
