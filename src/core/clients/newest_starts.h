// Finds the start of readers that ask for the newest N strokes. model/newest_strokes.h has the search; this part reads for it.
//
// Only a few searches run at once, each with one bounded read at a time. That bounds their memory, and other reads come in between.
// The rest wait in a fair queue.
//
// A search that meets a damaged record is repeated, because peers usually repair it at once. After kAnswerMs the reader starts at the
// first stroke instead: nobody knows whether the record is a stroke or a removal. So does a reader whose newest strokes lie behind tens of
// thousands of removed ones. Its search would keep others waiting and grow without bound, while a replay shares the node fairly.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "base/fair_queue.h"
#include "core/log/basics.h"
#include "model/newest_strokes.h"

namespace inkmesh::core {

class NewestStarts : Basics {
 public:
  struct Request {
    ChannelRef log;
    std::size_t count = 0;
    std::uint64_t share = 0;         ///< see ConnOpened
    bool is_committed_only = false;  ///< the reader gets no strokes from memory
    /// Runs once, and never during find().
    std::function<void(NewestStrokes::Start&&)> then;
  };

  explicit NewestStarts(const Basics& basics) : Basics(basics) {}

  /// The caller has waited for the channel's history, and for Orphans::may_serve(). Returns a ticket for cancel().
  Ticket find(Request&& request);
  void cancel(Ticket ticket);

  /// At the end of a turn: starts waiting searches.
  void flush();
  void tick();

 private:
  struct Search : FairQueue::Member {
    Search(Ticket given_ticket, Request given) : ticket(given_ticket), request(std::move(given)) {}
    const Ticket ticket;
    Request request;
    std::unique_ptr<NewestStrokes> newest;  ///< null while it waits
    MonotonicMs waited_ms = 0;              ///< for repairs
    std::size_t budget = 0;                 ///< the records, and the ranges of removals, that it may still read
  };
  struct Repetition {
    MonotonicMs ms = 0;
    Ticket search = 0;
  };

  void begin(Search& search);
  void advance(Search& search);
  void on_read(Ticket ticket, const ReadDone& done);
  void repeat_later(Search& search);
  void finish(Search& search, NewestStrokes::Start start);

  std::map<Ticket, Search> searches_;
  FairQueue waiting_;
  std::deque<Repetition> repetitions_;  ///< by time
  std::size_t reads_ = 0;               ///< open at the store
};

}  // namespace inkmesh::core
