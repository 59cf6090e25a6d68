// Stand-ins: while a home of a channel is down or slow, the next node in the channel's order stores the channel as well. So a publish
// is acknowledged in time, and no stroke is left in a single copy.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/log/basics.h"
#include "core/log/channel_states.h"
#include "core/log/looks.h"
#include "core/replication/peer_copies.h"

namespace inkmesh::core {

class StandIns : Basics {
 public:
  StandIns(const Basics& basics, const PeerCopies& copies) : Basics(basics), copies_(copies), states_(logs_) {}

  /// The channel's stand-ins.
  const std::vector<NodeIx>& of(const ChannelLog& log) const;
  /// The peer has to store the channel: it is a home or a stand-in.
  bool stores(NodeIx peer, const ChannelLog& log) const;
  /// Its stand-ins have all strokes that they were to store.
  bool have_confirmed(const ChannelLog& log) const {
    return !is_due(of(log), log);
  }

  /// Chooses as many as the channel needs now.
  void choose(ChannelLog& log);
  /// Those that have become stand-ins since the last call. They lack the channel's strokes.
  std::vector<std::pair<ChannelRef, NodeIx>> take_new() {
    return std::exchange(new_, {});
  }
  /// A home may be late with strokes for which their author waits: looks at the channel with the next ticks.
  void watch(ChannelLog& log);
  /// Ends the channel's stand-ins if its homes have confirmed everything.
  void release(ChannelLog& log);
  void tick();

  /// Channels that have one.
  std::uint64_t channels() const {
    return channels_;
  }
  /// Some channel has lately needed one in place of this home.
  bool replaces(NodeIx home) const {
    return turn_.ms() < replaced_until_ms_[home];
  }

 private:
  /// Of a channel that has stand-ins, or may need one.
  struct State : ChannelState {
    std::vector<NodeIx> standins;
    MonotonicMs watch_ms = 0;          ///< its entry in watched_
    MonotonicMs watched_since_ms = 0;  ///< since the last stroke that nobody waited for before
  };

  /// Likely to store strokes and to confirm them.
  bool is_fit(NodeIx peer) const {
    return membership_.lately_reachable(peer) && !membership_.process(peer).full &&
           turn_.ms() >= membership_.liveness(peer).doubted_ms;
  }
  /// One of the nodes has yet to confirm strokes of the channel.
  bool is_due(const std::vector<NodeIx>& nodes, const ChannelLog& log) const;
  /// Since when the peer has to confirm strokes for which a publisher waits; nothing: there are none.
  std::optional<MonotonicMs> awaited_since(NodeIx peer, const ChannelLog& log) const;
  std::vector<NodeIx> order(const ChannelLog& log, MonotonicMs late_since_ms) const;
  void add(ChannelLog& log, NodeIx node, std::vector<NodeIx>& chosen);
  bool may_need_one(const ChannelLog& log) const;
  void check(ChannelLog& log);

  const PeerCopies& copies_;
  const ChannelStates<State> states_;
  std::vector<ChannelRef> to_watch_;  ///< since the last tick
  Looks watched_;
  std::vector<std::pair<ChannelRef, NodeIx>> new_;
  std::uint64_t channels_ = 0;
  ByPeer<MonotonicMs> replaced_until_ms_;
};

}  // namespace inkmesh::core
