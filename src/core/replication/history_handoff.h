// Sends this node's history of a channel to a peer. Pulls carry only the gaps that compaction has left, so a new or refilled home would
// otherwise lack the removed strokes. The peer's side is core/retention/history_intake.h.
//
//            the peer is reachable,               a page                  stored, and there is more
//   queued --------------------------> reading -----------> sent -------------------------------------> reading
//            and has a free slot          |                  |  no answer, or the peer cannot take it yet: the same page again
//                                         +------------------+---> done: the history has ended, or the peer stays full
//
// A transfer keeps only its cursor in memory, and reads a page again to repeat it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/log/basics.h"
#include "core/log/witnessed_time.h"
#include "inkmesh/survey.h"
#include "model/keep_rules.h"

namespace inkmesh::core {

/// False if the channel cannot have a history. `has_removals`: see StoredHead.
inline bool may_have_history(const Channel& channel, bool has_removals) {
  return has_removals && keeps_history(channel);
}

class HistoryHandoff : Basics {
 public:
  /// It ends when its owner drops it.
  class Transfer {
   public:
    Transfer(NodeIx peer, ChannelLog& log, Cursor upto) : peer_(peer), log_(&log), upto_(std::move(upto)) {}
    bool is_done() const {
      return is_done_;
    }

   private:
    friend HistoryHandoff;

    const NodeIx peer_;
    const ChannelRef log_;
    const Cursor upto_;
    Cursor stored_;              ///< the peer has the history up to here
    Cursor sent_;                ///< the same once it has the page that was sent last
    bool has_more_ = false;      ///< after that page
    std::uint64_t request_ = 0;  ///< of that page, however often it is repeated; 0: no page was sent
    MonotonicMs again_ms_ = 0;   ///< when the next page is read, or the last one again
    bool is_reading_ = false;
    bool is_done_ = false;
  };

  /// `first_request`: a random number, so that an answer to an earlier process or to a survey does not count.
  HistoryHandoff(const Basics& basics, const WitnessedTime& witnessed, std::uint64_t first_request)
      : Basics(basics), witnessed_(witnessed), last_request_(first_request) {}

  /// `upto`: heads that the peer has confirmed. Every gap that it has got from this node is then in the history that is read.
  std::shared_ptr<Transfer> begin(NodeIx peer, ChannelLog& log, Cursor upto);
  /// False: the answer belongs to no transfer.
  bool on_answer(NodeIx peer, const SurveyAnswer& answer);
  void tick();

 private:
  using Transfers = std::deque<std::weak_ptr<Transfer>>;

  /// The first transfers that are not done. The others wait for a slot.
  std::vector<std::shared_ptr<Transfer>> running(NodeIx peer);
  void advance(NodeIx peer);
  void on_read(Transfer& transfer, const ReadDone& done);
  HistoryGiven page_of(const Transfer& transfer, const ReadDone& done) const;
  void end_page(Transfer& transfer);
  /// The peer has refused a page for lack of room.
  bool stays_full(NodeIx peer);
  void give_up(Transfer& transfer, const std::string& why);

  const WitnessedTime& witnessed_;
  std::uint64_t last_request_;
  std::map<NodeIx, Transfers> transfers_;        ///< by peer, in the order of begin(). Their owners bound them
  std::size_t reads_ = 0;                        ///< open at the store
  std::map<NodeIx, MonotonicMs> full_since_ms_;  ///< the first refusal since the peer last stored a page
};

}  // namespace inkmesh::core
