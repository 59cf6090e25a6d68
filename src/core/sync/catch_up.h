// Catch-up: pulls the strokes that this node lacks, and knows when a channel's history is complete here.
//
// A round asks the channel's holders one after the other, near ones first, for everything past this node's cursor:
//
//   request_round()      a holder answers, and has no more     no holder is left
//   ---------------> round ------------------------------------------------------> complete
//                      ^  |  the holder has more: pull again                       or a new round after kRoundAgainMs
//                      |  |  no answer: the next holder
//                      +--+
//
// Most holders have nothing past the cursor. So each answer without more lets one more pull be in flight. A holder that
// has more than one answer carries is pulled from exclusively: many holders of the same strokes do not send them at
// once.
//
// Between rounds a node also learns of single heads (note_remote_head) and pulls the strokes that do not come by
// themselves.
//
// Each channel has a time at which it is looked at next. So channels without anything to do cost nothing.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "core/cluster/sweep.h"
#include "core/log/basics.h"
#include "core/log/looks.h"
#include "core/replication/replication.h"
#include "core/sync/anti_entropy.h"
#include "inkmesh/core_limits.h"

namespace inkmesh::core {

class CatchUp : Basics {
 public:
  /// `first_request`: a random number, so that an answer to an earlier process finds no pull of this one.
  CatchUp(const Basics& basics, Replication& replication, const AntiEntropy& anti_entropy, const CoreLimits& limits,
          std::uint64_t first_request)
      : Basics(basics),
        replication_(replication),
        anti_entropy_(anti_entropy),
        pulls_max_(limits.pulls),
        channel_pulls_max_(limits.channel_pulls),
        last_request_(first_request) {}

  /// Rounds of one channel, counted from 1.
  using Round = std::uint64_t;

  /// A subscriber, a history page or a repeated publish needs the channel complete as it is now. The round whose end
  /// answers that. If the channel is not open, a round that finds no free pull within kForgetRoundsMs (kAnswerMs for a channel
  /// without strokes) is dropped.
  Round request_round(ChannelLog& log);
  /// False while so many rounds wait for a pull that nobody should request one only to save work later.
  bool has_room() const;

  /// True once every stroke that was acknowledged before the round was requested is appended here.
  bool complete(const ChannelLog& log, Round round) const;
  /// True once the round has ended, or a later one, and all that the peers have answered is on this node's disk. More cannot
  /// be had while can_complete() is false.
  bool asked(const ChannelLog& log, Round round) const;
  /// True once the round has ended, complete or not.
  bool has_ended(const ChannelLog& log, Round round) const;
  /// The heads that the last complete round found. Only while complete() is true.
  const Cursor& complete_heads(const ChannelLog& log) const;
  /// True while the channel was complete once and every new stroke has been sent to this node since.
  bool up_to_date(const ChannelLog& log) const;
  /// False while too few nodes can be reached for any round to be complete.
  bool can_complete(const ChannelLog& log) const;
  /// True while the round waits for distant nodes alone, and a near home has answered. Only strokes that are on their way from
  /// another zone can be missing then.
  bool waits_for_distant(const ChannelLog& log) const;
  /// True while a history is arriving that takes several pulls, and for kAnswerMs after its last part was asked for.
  bool is_fetching(const ChannelLog& log) const;
  /// The peers that may have strokes of the channel and can be reached: its homes first.
  std::vector<NodeIx> holders(const ChannelLog& log) const;
  /// The channels that may have become complete since the last call, have ended a requested round, or wait for distant nodes alone. Each is named once.
  std::vector<ChannelRef> take_finished();

  /// The last client of this node has closed the channel: peers stop sending its strokes.
  void on_closed(ChannelLog& log);
  /// A round of the channel is running.
  bool is_in_round(const ChannelLog& log) const;
  /// The channel was deleted.
  void forget(ChannelLog& log);

  /// The peer has committed the origin's strokes up to `seq`. Missing strokes are pulled after `delay_ms`,
  /// unless they have arrived by then.
  void note_remote_head(NodeIx peer, ChannelLog& log, const Origin& origin, Seq seq, MonotonicMs delay_ms);
  /// A run of the peer was appended or known: it may be a part of an answer.
  void on_run(NodeIx peer, const ChannelLog& log, const Origin& origin);
  void on_pull_done(NodeIx peer, ChannelLog& log, const PullDone& done);
  void tick();
  /// More channels have something to do than one tick looks at: the next one should come at once.
  bool pending() const {
    return looks_.due(turn_.ms());
  }

  /// Since the start.
  std::uint64_t pulls() const {
    return pulls_;
  }
  std::size_t pulls_in_flight() const {
    return in_flight_;
  }

 private:
  struct RemoteHead {
    Seq seq = 0;
    NodeIx peer = 0;
    MonotonicMs due_ms = 0;
    bool has_replaced = false;  ///< a pull from the peer has replaced silent ones since it last named this head
  };
  struct PullInFlight {
    NodeIx peer = 0;
    std::uint32_t session = 0;  ///< the peer's, when it was sent. In a later one it is lost
    Round round = 0;            ///< 0: not for a round, but for a remote head
    std::uint64_t request = 0;
    MonotonicMs sent_ms = 0;
    MonotonicMs heard_ms = 0;  ///< when it was sent, or a part of the answer came
    bool answered = false;     ///< some part of the answer came
    bool exclusive = false;    ///< the peer has more than one answer carries
  };
  struct State {
    std::vector<PullInFlight> pulls;            ///< at most one for each peer
    std::map<Origin, RemoteHead> remote_heads;  ///< past ours
    // The present round.
    Round round = 0;
    std::uint64_t sessions = 0;   ///< of all peers, when it began
    std::vector<NodeIx> holders;  ///< that have yet to be asked; the next one last
    std::size_t pulls_max = 1;
    std::vector<NodeIx> answered;     ///< holders that have no more, and lost nothing; ascending
    Cursor found;                     ///< their heads
    std::vector<NodeIx> vouching;     ///< those of them that are up to date
    std::unique_ptr<Cursor> reached;  ///< how far the exclusive pulls have come; null until the first one
    MonotonicMs fetching_until_ms = 0;
    // The results of the rounds.
    Round requested = 0;           ///< the latest round that is waited for
    Round complete_round = 0;      ///< the latest round that was complete,
    Cursor complete_heads;         ///< and what it found
    std::uint64_t up_to_date = 0;  ///< `sessions` of a complete round: it is until that number rises. 0: it is not
    MonotonicMs again_ms = 0;
    MonotonicMs began_ms = 0;
    MonotonicMs used_ms = 0;
    MonotonicMs look_ms = 0;     ///< its entry in looks_; 0: none
    bool queued = false;         ///< waits for one of the node's pulls
    bool running = false;        ///< the present round
    bool home_answered = false;  ///< in that round
    bool finished = false;       ///< in finished_
  };
  using States = std::map<ChannelRef, State, ByHash>;

  const State* find(const ChannelLog& log) const;
  bool stores(const ChannelLog& log) const;
  /// A home that has compared itself with all others has answered in this round, or is this node.
  bool home_vouches(const ChannelLog& log, const State& state) const;

  void start_round(ChannelLog& log, State& state);
  void end_round(ChannelLog& log, State& state);
  void finish_answer(const ChannelLog& log, State& state, const PullInFlight& pull, const PullDone& done);
  /// False when the answer's rest is not worth another pull now.
  bool pull_rest(ChannelLog& log, State& state, std::size_t at);

  void queue(ChannelLog& log, State& state);
  void start_queued();
  void abandon_round(ChannelLog& log, State& state);
  void advance(ChannelLog& log, State& state);
  void pull_from_holders(ChannelLog& log, State& state);
  void pull_remote_heads(ChannelLog& log, State& state);
  bool is_mute(const PullInFlight& pull) const;
  void replace_mute_pulls(ChannelLog& log, State& state);
  void pull(ChannelLog& log, State& state, NodeIx peer);
  void send(ChannelLog& log, PullInFlight& pull);
  void drop(State& state, std::size_t at);
  void note_finished(ChannelLog& log, State& state);

  bool is_up_to_date(const State& state) const {
    return state.up_to_date == membership_.sessions();
  }
  /// When the state may be dropped, unless a client has the channel open.
  MonotonicMs forget_ms(const ChannelLog& log, const State& state) const;
  /// A client has the channel open, or somebody may still wait for a round.
  bool is_wanted(const ChannelLog& log, const State& state) const;
  /// When the next round begins, unless one runs.
  MonotonicMs next_round(const ChannelLog& log, const State& state) const;
  /// When the channel has something to do next, if nothing happens before.
  MonotonicMs next_look(const ChannelLog& log, const State& state) const;
  void plan_look(ChannelLog& log, State& state);
  /// False: nothing of the channel needs to be kept.
  bool look(ChannelLog& log, State& state);

  Replication& replication_;
  const AntiEntropy& anti_entropy_;
  const std::size_t pulls_max_;          ///< of this node
  const std::size_t channel_pulls_max_;  ///< of one channel
  States states_;
  Looks looks_;
  Sweep sweep_;  ///< after a new session: open channels are compared again
  std::deque<ChannelRef> queue_;
  std::size_t in_flight_ = 0;
  std::uint64_t last_request_;
  std::uint64_t pulls_ = 0;
  bool starting_queued_ = false;
  std::vector<ChannelRef> finished_;
};

}  // namespace inkmesh::core
