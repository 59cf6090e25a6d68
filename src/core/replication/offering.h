// A pass that offers the channels of the store to peers, until these have confirmed them. Only some channels are on their way at once, so
// the pass needs little memory, and goes at the pace of the peers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "core/log/channel_pass.h"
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
  /// The peers that get a channel with that hash.
  using Takers = std::function<std::vector<NodeIx>(std::uint64_t hash)>;
  /// `offers_max`: that are not confirmed, about.
  void advance(ChannelLogs& logs, Replication& replication, std::size_t offers_max, const Takers& takers);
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
    std::vector<Replication::Due> strokes;  ///< of one channel, at least one
  };

  void offer(Replication& replication, NodeIx peer, ChannelLog& log);

  ChannelPass pass_;
  std::vector<Offered> offers_;
};

}  // namespace inkmesh::core
