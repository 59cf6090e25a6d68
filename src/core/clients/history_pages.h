// Pages of a channel's history, for HTTP.
//
//   request             the channel is complete,           the store                    no gaps, or nobody
//   --------> waiting ----------------------------> reading ----------> has answered ------------------------> HistoryPage
//                       or no more can be had, or                       |                 asked for them            ^
//                       kAnswerMs have passed                           | removed strokes are asked for             |
//                                                                       +-------------> filling --------------------+
//                                                                           all peers have answered, or kAnswerMs have passed
//
// A request for the newest strokes gets its start from a PaintedSearch, and its page ends at the heads of that search. With removed
// strokes it starts at the time of the oldest of them, so that it has all that was drawn or removed since. A plain page, such as one that
// scrolls back, is the result of the search, and needs no further read.
//
// A reader that may not see removed strokes gets the drawing of one moment, too. Otherwise a shape that is moved during the read would
// be missing: its old version is withheld, and the page lacks the new one.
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
  HistoryPages(const Basics& basics, CatchUp& catch_up, CursorChecks& cursors, Orphans& orphans, PaintedSearch& painted,
               std::size_t pages_max)
      : Basics(basics),
        catch_up_(catch_up),
        cursors_(cursors),
        orphans_(orphans),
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
  struct PendingPage {
    ChannelRef log;
    HistoryRequest request;
    CatchUp::Round round = 0;
    MonotonicMs until_ms = 0;
    bool complete = false;  ///< everything was committed when the read began, or the search if there is a `count`
    std::uint32_t view_version = 0;            ///< View::version() when the read began
    std::optional<Count> count = {};           ///< of the search that has found its start
    std::optional<PaintingPlace> before = {};  ///< see HistoryPage
    std::optional<ViewSnapshot> at = {};       ///< nothing: the page has whatever the store has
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
  /// Returns true if it has answered with an error, because a damaged record may be a removal.
  bool refuses_viewer(const ChannelLog& log, const HistoryRequest& request);
  void read(PendingPage page);
  void on_read(const PendingPage& asked, const ReadDone& done);
  void read_next();
  void fill(HistoryPage page, const ReadDone& done);
  void finish(Filling filling);
  void answer(HistoryPage page);

  CatchUp& catch_up_;
  CursorChecks& cursors_;
  Orphans& orphans_;
  PaintedSearch& painted_;
  const std::size_t pages_max_;
  std::vector<PendingPage> waiting_;       ///< for their channel to be complete
  std::size_t searches_ = 0;               ///< at PaintedSearch
  std::size_t reads_ = 0;                  ///< open at the store
  std::deque<PendingPage> queue_;          ///< for a read
  std::deque<PendingPage> removed_queue_;  ///< the same, with removed strokes
  std::size_t removed_reads_ = 0;
  std::map<Ticket, Filling> fillings_;
};

}  // namespace inkmesh::core
