// A pass that offers the channels of the store to peers, until these have confirmed them. Only some channels are on their way at once, so
// the pass needs little memory, and goes at the pace of the peers. A pass can also hand off the history: that of a channel follows
// once the peer has confirmed its log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "core/log/channel_pass.h"
#include "core/replication/history_handoff.h"
#include "core/replication/replication.h"

namespace inkmesh::core {

class Offering {
 public:
  void add(HashRange range) {
    pass_.add(range);
  }
  /// Leaves out the channels that were not offered yet.
  void stop() {
    pass_ = {};
  }
  /// The peers that get a channel with that hash. `has_history`: see may_have_history().
  using Takers = std::function<std::vector<NodeIx>(std::uint64_t hash, bool has_history)>;
  /// `offers_max`: that are not confirmed, about. `history`: null if the peers get only the logs.
  void advance(ChannelLogs& logs, Replication& replication, HistoryHandoff* history, std::size_t offers_max,
               const Takers& takers);
  /// Repeats the offers that are not confirmed. Those to a peer end by themselves when it is no stand-in any more.
  void offer_again(Replication& replication) const;

  /// Further channels may be offered.
  bool running() const {
    return pass_.running();
  }
  /// The peers have confirmed all.
  bool is_done() const {
    return !running() && offers_.empty();
  }
  /// Of all hashes, 0 to 100.
  unsigned percent() const;
  /// The peers that have yet to confirm offered strokes, ascending.
  std::vector<NodeIx> waits_for() const;

 private:
  struct Offered {
    NodeIx peer = 0;
    std::vector<Replication::Due> strokes;                   ///< of one channel, at least one
    std::shared_ptr<HistoryHandoff::Transfer> history = {};  ///< null until the peer has confirmed the strokes
  };

  /// True once the peer has the strokes and any history.
  static bool continue_offer(Offered& offered, const Replication& replication, HistoryHandoff* history);
  void offer(Replication& replication, NodeIx peer, ChannelLog& log);

  ChannelPass pass_;
  std::vector<Offered> offers_;
};

}  // namespace inkmesh::core
