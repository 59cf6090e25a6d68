// Presence: which clients have a channel open, on which nodes.
//
// Each node tells interested peers its own connections as a numbered set: changes, and
// the full set where one was missed (PresenceDelta, PresenceFull, PresenceWant). It follows a channel only while one of
// its own clients has it open.
//
// Clients that ask are told the names of kNamedMax present clients and the number of all. The more connections watch a
// channel, the longer its changes are collected before they are told: ten thousand arrivals would otherwise be told to
// ten thousand connections one by one.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "core/clients/connections.h"
#include "core/cluster/sweep.h"
#include "core/log/basics.h"
#include "core/log/looks.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"

namespace inkmesh::core {

class Presence : Basics {
 public:
  static constexpr std::size_t kNamedMax = 200;

  Presence(const Basics& basics, Connections& connections) : Basics(basics), connections_(connections) {}

  // This node's connections.
  void join(ConnId conn, const ClientName& client, const UserPtr& user, ChannelLog& log);
  void leave(ConnId conn, ChannelLog& log);
  /// Answered at the end of the turn. From then on the connection is told each change.
  void request(const PresenceRequest& event, ChannelLog& log);

  /// Where a client has the channel open.
  struct Places {
    ConnId conn = 0;  ///< the one that has joined last at this node; 0: none
    std::vector<NodeIx> peers;
  };
  Places places_of(const ClientName& client, const Channel& channel);

  // The peers' sets.
  void on_full(NodeIx peer, const PresenceFull& full);
  void on_delta(NodeIx peer, const PresenceDelta& delta);
  void on_want(NodeIx peer, const PresenceWant& want);
  /// The peer's interest has changed. It needs our set of an opened channel.
  void on_peer_opened(NodeIx peer, std::uint64_t channel_hash);
  void on_peer_closed(NodeIx peer, std::uint64_t channel_hash);

  /// Asks for sets that are not known, and has collected changes told.
  void tick();
  void flush();
  /// Something waits for the next turn.
  bool pending() const {
    return !changed_.empty();
  }

 private:
  /// A client on a node. Several of its connections count as one.
  using ClientAt = std::pair<ClientName, NodeIx>;
  struct Person {
    ClientName client;
    UserPtr user;
  };
  struct Count {
    std::uint32_t connections = 0;
    UserPtr user;              ///< of the latest connection
    std::vector<ConnId> ours;  ///< in the order of joining; empty at another node
  };
  struct PeerSet {
    std::uint64_t version = 0;
    std::uint32_t session = 0;  ///< the peer's, when it was known. In a later one a change may be missing
    std::map<ConnId, Person> clients;
  };
  /// A channel that clients of this node have open.
  struct Followed {
    std::uint64_t version = 0;  ///< of `ours`
    std::map<ConnId, Person> ours;
    std::map<NodeIx, PeerSet> peers;
    std::map<ClientAt, Count> counts;
    MonotonicMs look_ms = 0;  ///< its entry in looks_; 0: none
    MonotonicMs look_until_ms = 0;
    // What clients are told.
    std::vector<ConnId> watchers;   ///< ascending
    std::vector<ClientAt> named;    ///< what they know: ascending, at most kNamedMax
    std::vector<UserPtr> named_as;  ///< for each of `named`
    std::size_t total = 0;
    MonotonicMs tell_ms = 0;                                ///< the next change is not told before
    std::weak_ptr<const std::vector<Present>> last_answer;  ///< `named`, while it is being sent
    std::size_t answer_bytes = 0;                           ///< about its size
    // Of this turn.
    std::map<ConnId, Person> joined;
    std::vector<ConnId> left;
    std::vector<PresenceRequest> requests;
    std::set<NodeIx> full_to;  ///< peers that get the full set
    bool changed = false;
  };

  Followed& follow(ChannelLog& log);
  Followed* find(const Channel& channel);
  void note_change(ChannelLog& log, Followed& followed);
  void add(ChannelLog& log, Followed& followed, const Person& person, NodeIx node);
  void subtract(ChannelLog& log, Followed& followed, const Person& person, NodeIx node);
  bool knows(NodeIx peer, const Followed& followed) const;
  void forget(ChannelLog& log, Followed& followed, NodeIx peer);
  void forget_uninterested(ChannelLog& log, Followed& followed);
  void look(ChannelLog& log, Followed& followed);
  void queue_full(NodeIx peer, ChannelLog& log, Followed& followed);
  void send_full(NodeIx peer, const ChannelLog& log, const Followed& followed);
  void send_delta(ChannelLog& log, Followed& followed);
  void tell_changes(ChannelLog& log, Followed& followed);
  void answer_requests(const ChannelLog& log, Followed& followed);
  void update_named(const ChannelLog& log, Followed& followed);
  std::vector<Present> present(const Followed& followed, const std::vector<ClientAt>& clients) const;
  void answer(const PresenceRequest& event, const ChannelLog& log, Followed& followed);

  Connections& connections_;
  std::map<ChannelRef, Followed, ByHash> followed_;
  std::vector<ChannelRef> changed_;  ///< in this turn
  std::size_t turn_bytes_ = 0;       ///< of lists that this turn has sent
  std::size_t requests_ = 0;         ///< that wait for their answer
  std::set<ChannelRef> untold_;      ///< channels with collected changes
  Looks looks_;
  Sweep sweep_;  ///< after a new session: the peer's sets are asked for again, or forgotten
  std::uint64_t last_version_ = 0;
};

}  // namespace inkmesh::core
