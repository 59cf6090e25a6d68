// Replication: sees to it that the nodes which have to store a channel have all of its strokes, whichever node numbered them. These are its
// homes and stand-ins. New strokes come to them by themselves (forwarding.h).
//
//   confirm    a node that has committed strokes tells its head to each peer that has sent or offered them. Half a second later, homes
//              and the origin tell it to all homes and interested nodes, which ask for the strokes that they lack
//   offer      a node that holds strokes which a home has not confirmed tells the home its heads, until the home has
//              confirmed them. The home asks for those that it lacks
//
// An offer keeps its channel in memory. So past CoreLimits::owed_channels the oldest offers to a home that is down are dropped. When the
// home returns, anti-entropy finds the channels of which both nodes are homes. The others have stayed changed, and are woken as after a start.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "core/cluster/sweep.h"
#include "core/log/basics.h"
#include "core/log/channel_states.h"
#include "core/log/looks.h"
#include "core/replication/in_flight.h"
#include "core/replication/peer_copies.h"
#include "core/replication/standins.h"
#include "inkmesh/status_values.h"

namespace inkmesh::core {

class HeadsList;

class Replication : Basics {
 public:
  Replication(const Basics& basics, const PeerCopies& copies, InFlight& in_flight, StandIns& standins,
              std::size_t owed_max)
      : Basics(basics),
        copies_(copies),
        in_flight_(in_flight),
        standins_(standins),
        owed_max_(owed_max),
        states_(logs_) {}

  /// Strokes were committed here: confirms them to their senders, and watches that the homes store them.
  void on_committed(const ChannelLogs::Batch& strokes);
  /// The turn tells the peer this node's head of the origin.
  void tell_head(NodeIx peer, ChannelLog& log, OriginLog& origin_log);
  /// The peer has sent or offered the origin's strokes up to `seq`. Confirms them when they are committed, whichever peer they come from.
  void confirm_when_committed(NodeIx peer, ChannelLog& log, OriginLog& origin_log, Seq seq);
  /// The peer has committed the origin's strokes up to `seq`.
  void on_confirmed(NodeIx peer, ChannelLog& log, OriginLog& origin_log, Seq seq);
  /// The peer may drop its copy of the channel: its confirmations no longer count, and no more are expected.
  void on_dropped(NodeIx peer, ChannelLog& log);
  /// A publish waits for more copies of strokes that the origin had before. They are offered to the homes at once, and
  /// homes that are slow or down get stand-ins for them as for new strokes.
  void offer_now(ChannelLog& log, OriginLog& origin_log);
  /// An earlier process has stored strokes of the channel that its homes may lack.
  void on_changed(ChannelLog& log);
  /// Offers all of the channel's strokes to the peer until it has confirmed them.
  void offer_all(NodeIx peer, ChannelLog& log);

  /// Another process is the peer. The next turns search the channels in memory for strokes that it has to store, and offer them.
  /// home_search.h says when those at rest are searched.
  void begin_search(NodeIx peer) {
    peers_[peer].after_restart.begin();
  }
  /// True while that search is not over: further strokes may have to be offered to the peer.
  bool searches(NodeIx peer) const {
    return peers_[peer].after_restart.running();
  }
  /// The same for any peer: the next turn should come at once.
  bool pending() const;
  /// Offers to the peer were dropped, and resume_offers() has not seen it return.
  bool has_dropped(NodeIx peer) const {
    return contains(dropped_for_, peer);
  }
  /// An offer of the channel may have been dropped, and anti-entropy would not repeat it.
  bool is_owed(const ChannelLog& log) const;
  /// Begins a search for each such peer that has returned. True: changed channels at rest must be woken.
  bool resume_offers();
  /// False while so many offers wait for peers that take strokes that no further changed channels should be woken.
  bool has_room() const;
  /// Offers that were sent to the peer, and its confirmations, may be lost.
  void on_session(NodeIx peer);
  void flush();
  void tick();

  /// Calls `visit(log, origin_log)` for the origins with pending acks whose copies became more since the last call.
  template <typename Visit>
  void take_progress(const Visit& visit) {
    for (const auto& [log, origin_log] : progress_)
      visit(*log, *origin_log);
    progress_.clear();
  }

  /// Offers what the peer has confirmed of a quiet channel once more. A confirmation has no hash, so only an offer reveals a fork.
  void offer_confirmed(NodeIx peer, const ChannelLog& log);

  /// Strokes that a home has to confirm.
  struct Due {
    ChannelRef log;
    const OriginLog* origin_log = nullptr;
    Seq seq = 0;
  };
  std::vector<Due> due_of_home(NodeIx peer) const;
  bool confirmed(NodeIx peer, const Due& due) const;
  /// The channel was deleted, or this node drops its copy: no peer has to confirm anything of it.
  void forget(ChannelLog& log);
  /// The node is no contact any more.
  void forget(NodeIx peer);

  /// Walks all peers of all origins: see Core::check_invariants().
  void check_invariants(const ChannelLog& log) const;

  /// Sets what this part knows of the peer.
  void report(NodeIx peer, PeerStatus& status) const;

 private:
  struct Peer {
    Sweep after_restart;                      ///< looks for channels that its new process has to store
    Looks offers;                             ///< channels with strokes that the peer has to confirm
    std::vector<ChannelLogs::Head> confirms;  ///< that the turn sends to it
    std::uint64_t offer_bytes = 0;
  };

  /// Strokes of a channel that a peer has yet to confirm: when they are offered next.
  struct OpenOffer {
    NodeIx peer = 0;
    bool urgent = false;      ///< offer whatever is due, however short the wait was
    MonotonicMs next_ms = 0;  ///< its entry in Peer::offers
  };
  /// Of a channel that has at least one of these.
  struct State : ChannelState {
    std::vector<OpenOffer> offers;  ///< one for each peer that has strokes to confirm
    bool head_update_queued = false;
  };

  OpenOffer* find_offer(const ChannelLog& log, NodeIx peer) const;
  /// Erases a state without any of those. To be called when one of them ends.
  void tidy(ChannelLog& log);
  void erase_offer(ChannelLog& log, const OpenOffer& offer);
  void confirm_to_waiting_peers(ChannelLog& log, OriginLog& origin_log);
  /// How long the peer has to confirm strokes before they are offered.
  MonotonicMs offer_after_ms(NodeIx peer, const OriginLog& origin_log) const;
  void track(NodeIx peer, ChannelLog& log, OriginLog& origin_log);
  /// The next tick offers whatever the peer has yet to confirm.
  void hurry_offer(NodeIx peer, ChannelLog& log);
  void offer_to_new_standins();
  void plan_offer(ChannelLog& log, OpenOffer& offer, MonotonicMs ms);
  void send_offers(NodeIx peer);
  void drop_offers(NodeIx peer);
  /// When to look at it again; nothing: the peer has confirmed everything.
  std::optional<MonotonicMs> add_offer(const ChannelLog& log, OpenOffer& open, HeadsList& heads) const;
  void continue_search(NodeIx peer);
  void send_confirms(NodeIx peer);
  void queue_head_update(ChannelLog& log, OriginLog& origin_log, NodeIx from);
  void send_head_updates();

  const PeerCopies& copies_;
  InFlight& in_flight_;
  StandIns& standins_;
  const std::size_t owed_max_;
  const ChannelStates<State> states_;
  ByPeer<Peer> peers_;
  std::vector<NodeIx> dropped_for_;  ///< ascending
  std::vector<NodeIx> confirms_to_;  ///< of this turn
  struct HeadUpdate {
    MonotonicMs since_ms = 0;
    ChannelRef log;
  };
  std::deque<HeadUpdate> head_updates_;  ///< channels whose heads have moved, by time
  std::vector<std::pair<ChannelRef, OriginLog*>> progress_;
};

}  // namespace inkmesh::core
