// Publishes that were sent again while this node is not up to date: another node may have their strokes. They are published
// here once that is known.
//
//           in order                  a peer knows the op
//   add() ----------> peers are asked -------------------------------------------------> publish again
//                            |                                                    ^
//                            +-- no peer does, or kHoldRetryMs passed --> FindOp --+
//
// DelayedEvents sends the FindOp. It finds a stroke that has come through catch-up meanwhile, or is committed during the read.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "base/fair_queue.h"
#include "base/token_bucket.h"
#include "core/clients/connections.h"
#include "core/log/basics.h"
#include "core/sync/catch_up.h"
#include "inkmesh/event.h"

namespace inkmesh::core {

class RepeatedPublishes : Basics {
 public:
  /// `max`: that wait, and of which peers are asked. `first_request`: a random number, so that an answer to an
  /// earlier process finds no question of this one.
  RepeatedPublishes(const Basics& basics, Membership& membership, CatchUp& catch_up, const Connections& connections,
                    std::size_t max, std::uint64_t first_request)
      : Basics(basics),
        doubts_(membership),
        catch_up_(catch_up),
        connections_(connections),
        max_(max),
        last_request_(first_request) {}

  /// The peers that may have strokes of the channel which this node lacks.
  std::vector<NodeIx> peers_to_ask(const ChannelLog& log) const;
  /// False: too many wait already. An address may have as many waiting as it leaves places for others.
  bool has_room(ConnId conn) const;
  void add(Publish publish);

  void on_answer(NodeIx peer, const OpAnswer& answer);

  /// Questions to the peer, or its answers, may be lost.
  void on_session(NodeIx peer);
  void tick();
  /// Asks about as many as peers can answer.
  void flush();
  /// When flush() has something to do next.
  MonotonicMs next_ms() const;

  /// Ops of which peers are asked.
  std::size_t asked() const {
    return questions_.size();
  }
  /// The publishes that wait, for their turn or for an answer.
  std::size_t size() const {
    return channels_.size();
  }

 private:
  /// A question takes some hundredths of a millisecond here and at each peer: this is a fifth of a processor.
  static constexpr Rate kQuestionRate{10'000, 2'000};

  using OpKey = std::tuple<Channel, ClientName, Op>;
  /// Those of a connection of which peers are not asked yet.
  struct ConnectionPublishes : FairQueue::Member {
    std::uint64_t share = 0;
    std::deque<Publish> publishes;
  };
  struct Question {
    std::vector<Publish> publishes;  ///< of one op, at least one
    std::set<NodeIx> asked;          ///< peers that have not answered
    MonotonicMs until_ms = 0;        ///< for a near peer
    bool has_round = false;          ///< a round of catch-up was requested with it
  };
  using Questions = std::map<std::uint64_t, Question>;

  static OpKey key_of(const Publish& publish) {
    return {publish.channel, publish.client, publish.op};
  }
  bool may_answer(NodeIx peer, const ChannelLog& log) const;
  Publish take_next();
  void ask(Publish publish);
  void send(NodeIx peer, std::uint64_t request, const Publish& publish);
  std::vector<Publish> take(Questions::iterator question);
  void publish_again(std::vector<Publish> publishes, const std::optional<KnownOp>& known);

  Membership& doubts_;  ///< of peers that leave a question unanswered
  CatchUp& catch_up_;
  const Connections& connections_;
  const std::size_t max_;

  TokenBucket budget_;  ///< of questions
  std::unordered_map<ConnId, ConnectionPublishes> by_connection_;
  FairQueue waiting_;  ///< the same, by publishes
  std::size_t waiting_count_ = 0;
  std::unordered_map<std::uint64_t, std::size_t> waiting_of_share_;
  Questions questions_;                   ///< by request number
  std::map<OpKey, std::uint64_t> by_op_;  ///< to the number of the question
  std::uint64_t last_request_;
  std::multiset<ChannelRef> channels_;  ///< one for each publish that waits
};

}  // namespace inkmesh::core
