// This node's knowledge of each peer: which process it is, whether it is up, its cluster file, its store and its clock.
//
// Two processes may run under one node id by mistake, a cluster file may have an address of another cluster, and packets
// of a process may arrive after its end. So a process is the peer only if it answers at the peer's advertised address,
// has dialled this node, and is of no other cluster (identity.h): the file of each leads to the other. Everything from other
// processes under that id is ignored. This node learns in the same way whether it is the one that the peers use: their
// answers name the epoch whose frames they accept.
//
// One number says whether a peer is the one we knew: its session. It rises whenever frames from the peer or to it may be
// lost, and whenever another process is the peer. So some parts of the core store what they learn of a peer with the
// peer's session, and compare the two later. The others are told by Core::Parts::check_session().
//
//   session == session(peer)         nothing of it can have changed without this node's knowledge
//   session >= process_began(peer)   the same process runs: what it had on its disk is still there
//
// An example. In session 3 the peer confirms strokes 1 to 5 and names its clients. A reset connection begins session 4, and
// the next link 5. The peer still has the strokes, but is asked for its clients again: they may be others. A restart begins
// session 6 with the lost link, and 7 with the new process. It has to confirm the strokes again: its disk may be another.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/cluster/cluster_map.h"
#include "core/cluster/identity.h"
#include "core/cluster/timing.h"
#include "core/cluster/turn.h"
#include "inkmesh/event.h"
#include "inkmesh/mesh_message.h"
#include "inkmesh/status_values.h"

namespace inkmesh::core {

constexpr std::int64_t kClockOffsetMaxMs = 60'000;
/// For how many nodes it is kept how far ahead their strokes' times are: more than a node list may have.
constexpr std::size_t kFurthestMax = 1024;

class Membership {
 public:
  enum class State { unknown, up, suspect, down };

  struct Peer {
    Epoch epoch;                     ///< of the process that is the peer; empty: none has been heard
    std::optional<Profile> profile;  ///< of that process
    std::uint32_t session = 0;
    std::uint32_t process_began = 0;  ///< the session with which `epoch` began
    State state = State::unknown;
    MonotonicMs heard_ms = 0;
    MonotonicMs called_ms = 0;        ///< its last Hello on the connection that carries its frames
    MonotonicMs heartbeat_ms = 0;     ///< its last heartbeat, which comes by gossip
    bool answers = false;             ///< our connection to its address stands; `epoch` is at the other end
    bool linked = false;              ///< and that process accepts this one's frames
    MonotonicMs linked_since_ms = 0;  ///< when `linked` changed, or the peer came up without it
    MonotonicMs doubted_ms = 0;       ///< until then: it left a question unanswered
    MonotonicMs round_trip_ms = 0;    ///< the shorter one of the last two; 0: not known, or not of another zone
    MonotonicMs last_round_trip_ms = kRoundTripMaxMs;
    bool full = false;
    bool needs_resync = true;  ///< until a heartbeat says otherwise
    std::int64_t clock_offset_ms = 0;
    bool clock_known = false;
    std::uint64_t list_hash = 0;     ///< 0: unknown
    bool was_heard = false;          ///< also by an earlier process of this node
    MonotonicMs report_list_ms = 0;  ///< when it is compared with ours for the log; 0: it was
    std::uint8_t other_version = 0;
    MonotonicMs other_version_ms = 0;  ///< 0: it uses our version of the mesh protocol, as far as is known
    MonotonicMs other_version_logged_ms = 0;

    /// Another process that runs under the peer's id.
    struct Duplicate {
      DuplicateProcess process;
      MonotonicMs since_ms = 0;
      MonotonicMs heard_ms = 0;
      MonotonicMs logged_ms = 0;  ///< 0: not reported
    };
    Duplicate duplicate;
    MonotonicMs next_probe_ms = 0;

    std::optional<Hello> answer;  ///< the last one on our connection to its address, of any process
    Epoch caller;                 ///< the last process that has dialled this node under its id
    MonotonicMs one_way_since_ms =
        0;  ///< the process that answers has not dialled this node; 0: it has, or none answers

    /// Why our last call failed, until the peer answers again. It outlasts the peer's process, because that changes no key.
    std::optional<KeyRefused::By> key_refused;

    Epoch accepts;                           ///< the epoch of this node whose frames it accepts, by its last answer
    bool accepted_us = false;                ///< it has accepted this process at some time
    MonotonicMs accepts_other_since_ms = 0;  ///< it accepts another process in this one's place; 0: it does not
    MonotonicMs answered_ms = 0;             ///< the time of its latest answer to a Hello
  };

  Membership(Turn& turn, const ClusterMap& cluster, const Identity& identity, Epoch own_epoch)
      : turn_(turn), cluster_(cluster), identity_(identity), own_epoch_(std::move(own_epoch)) {}

  // ---- liveness ------------------------------------------------------------------------------------------------

  /// A frame or gossip came from a process with the peer's id. False: that process is not the peer.
  bool heard(NodeIx peer, const Epoch& epoch);
  bool is_peer(NodeIx peer, const Epoch& epoch) const {
    return epoch == peers_[peer].epoch;
  }
  bool is_at_address(NodeIx peer, const Epoch& epoch) const {
    return peers_[peer].answer && peers_[peer].answer->epoch == epoch;
  }
  /// The process at the peer's address has answered our Hello.
  void note_answer(NodeIx peer, const Hello& hello);
  /// The connection to that address is lost.
  void note_disconnected(NodeIx peer);
  /// A process with the peer's id has dialled us and introduced itself.
  void note_call(NodeIx peer, const PeerDialled& call);
  void note_key_refused(NodeIx peer, KeyRefused::By by);
  void note_heartbeat(NodeIx peer, const Heartbeat& beat);
  /// It uses another version of the mesh protocol.
  void note_version(NodeIx peer, std::uint8_t version);
  /// A node that is not on our list has dialled us.
  void note_stranger(const NodeId& id);
  /// A node that joins has acknowledged strokes, or stored some for a node that counts it already. So the lists differ until it has joined.
  void note_uncounted() {
    if (cluster_.next() != nullptr) uncounted_list_ = cluster_.next()->hash();
  }
  /// An earlier process of this node has heard the node.
  void note_heard_before(NodeIx node) {
    peers_[node].was_heard = true;
  }
  /// The process that is the peer has turned out to belong to another cluster.
  void refuse(NodeIx node);
  /// The node is no contact any more. If it is listed again, nothing of this process counts.
  void forget(NodeIx node);

  void tick();
  /// Logs the peers that have come with another list. `joins`: see ListChange. Another list is no mistake then.
  void report_lists(bool joins);

  // ---- sessions -------------------------------------------------------------------------------------------------

  /// See the top of this file. 0 until the peer is heard.
  std::uint32_t session(NodeIx peer) const {
    return peers_[peer].session;
  }
  std::uint32_t process_began(NodeIx peer) const {
    return peers_[peer].process_began;
  }
  /// Also when the node list has changed.
  void begin_session(NodeIx node);
  /// Rises with the session of any peer. Never 0.
  std::uint64_t sessions() const {
    return sessions_;
  }

  // ---- two processes under one id -----------------------------------------------------------------------------------

  /// A second process that runs under the peer's id.
  std::optional<DuplicateProcess> duplicate(NodeIx peer) const;
  /// The peers use another process in this one's place.
  bool superseded() const {
    return superseded_;
  }
  const Epoch& superseded_by() const {
    return rival_;
  }
  /// For people: why this process takes no clients while it is superseded.
  std::string why_superseded() const;
  /// Another process ran as this node under that epoch, while this one ran.
  bool is_rival(const Epoch& epoch) const {
    return !epoch.empty() && epoch == rival_;
  }

  // ---- the state of peers -------------------------------------------------------------------------------------------

  const Peer& peer(NodeIx node) const {
    return peers_[node];
  }
  /// Up or suspect: frames are sent to it, and its copies count. False for this node itself.
  bool up(NodeIx peer) const {
    return peers_[peer].state == State::up || peers_[peer].state == State::suspect;
  }
  /// It is down and leaves the cluster, and the move to the next list has begun.
  bool is_left_behind(NodeIx peer) const {
    return cluster_.moving_to() != nullptr && !cluster_.next()->has(peer) && !up(peer);
  }
  /// Up and linked: a question is likely to be answered.
  bool reachable(NodeIx peer) const {
    return up(peer) && peers_[peer].linked;
  }
  /// Reachable, and its frames and its gossip arrive too. These are three connections, and any one of them keeps a peer up.
  bool fully_connected(NodeIx peer) const {
    const Peer& known = peers_[peer];
    return reachable(peer) && turn_.ms() < std::min(known.called_ms, known.heartbeat_ms) + kDownMs;
  }
  /// Its Hello says that its store may lack strokes that it has acknowledged.
  bool may_lack_strokes(NodeIx peer) const {
    return peers_[peer].profile && peers_[peer].profile->may_lack_strokes;
  }
  /// For any reason. Its Hello tells of lost strokes before its next frame, whereas a heartbeat may be late.
  bool needs_resync(NodeIx peer) const {
    return peers_[peer].needs_resync || may_lack_strokes(peer);
  }
  bool understands(NodeIx peer, Capability capability) const {
    const std::optional<Profile>& profile = peers_[peer].profile;
    return capability == Capability::none || (profile && profile->has(capability));
  }
  /// Reachable, or its link was lost a moment ago: it may come back at once, as after a reset. Otherwise the peer is probably
  /// dead, though not yet down.
  bool lately_reachable(NodeIx peer) const {
    const Peer& known = peers_[peer];
    return up(peer) && (known.linked || turn_.ms() < known.linked_since_ms + kCutOffMs + delay_ms(peer));
  }
  /// It left a question unanswered: nothing depends on it alone for a while.
  void doubt(NodeIx peer) {
    peers_[peer].doubted_ms = turn_.ms() + kDoubtMs;
  }
  void answered(NodeIx peer) {
    peers_[peer].doubted_ms = 0;
  }
  void set_full(NodeIx peer, bool full) {
    peers_[peer].full = full;
  }
  /// Peers that are not up.
  std::size_t missing() const;
  /// A process answers at some peer's address, and will probably dial this node in a moment.
  bool expects_call() const;
  /// Some peer that this process has never met has answered for so long, and has not dialled it.
  bool is_not_called_back(MonotonicMs for_ms) const;
  /// Most nodes keep answering without dialling this one, so their files lead somewhere else. It could acknowledge strokes without them,
  /// which they might never get.
  bool is_misplaced() const;
  /// This node's Standing, if it is no member.
  Standing standing_of_newcomer() const;
  /// Contacts at whose address a node of another cluster answers.
  std::size_t foreign_peers() const;
  /// The nodes that are up are enough to acknowledge a stroke.
  bool has_quorum() const;

  /// The peer is known to run with our node list, replicas and ack.
  bool same_list(NodeIx peer) const {
    return peers_[peer].list_hash == cluster_.list_hash();
  }
  /// The peer has the list in force that is this node's next one.
  bool has_next_list(NodeIx peer) const {
    return cluster_.next() != nullptr && peers_[peer].list_hash == cluster_.next()->hash();
  }
  /// See ClusterMap.
  bool may_have_joined(NodeIx joining) const {
    return cluster_.may_have_joined(peers_[joining].was_heard);
  }
  /// See ClusterMap.
  template <typename IsNamed>
  bool could_acknowledge(IsNamed&& is_named, bool has_lost_own = false) const {
    return cluster_.could_acknowledge(
        is_named, [this](NodeIx node) { return may_have_joined(node); }, has_lost_own);
  }
  /// A node is present that has another node list, replicas or ack, or is not on our list: there may be copies that we
  /// do not know of, and other nodes may see a channel's homes elsewhere.
  bool lists_differ() const {
    return has_uncounted() || has_other_lists();
  }
  /// The same without note_uncounted(). False: may_hold() names all nodes that may have strokes.
  bool has_other_lists() const;
  bool may_hold(NodeIx contact) const {
    return cluster_.layout().has(contact) || has_uncounted() || may_have_joined(contact);
  }
  /// The other version of the mesh protocol that the peer uses; 0: none, or the peer is silent.
  std::uint8_t other_version(NodeIx peer) const {
    const Peer& known = peers_[peer];
    return known.other_version_ms != 0 && turn_.ms() < known.other_version_ms + kStrangerMs ? known.other_version : 0;
  }
  static std::string name_of(State state);

  // ---- distance -----------------------------------------------------------------------------------------------------

  /// The peer has taken so long for an answer that needs no disk.
  void note_round_trip(NodeIx peer, MonotonicMs ms);
  /// It is in another zone, and people would notice a round trip to it.
  bool is_distant(NodeIx peer) const {
    return peers_[peer].round_trip_ms >= kDistantMs;
  }
  /// How much longer an answer of the peer may take than that of a near one: a round trip, and another one after a lost packet.
  MonotonicMs delay_ms(NodeIx peer) const {
    return is_distant(peer) ? 2 * peers_[peer].round_trip_ms : 0;
  }
  /// Moves the distant ones to the end, and keeps the order otherwise.
  void put_near_first(std::vector<NodeIx>& nodes) const;

  // ---- clocks -------------------------------------------------------------------------------------------------------

  /// How far our wall clock is off the median of all clocks, ours included, in ms; positive when ours is ahead.
  std::int64_t clock_lead_ms() const;
  /// "70 s off the median of all nodes".
  std::string clock_error() const;
  bool clock_wrong() const {
    const std::int64_t lead = clock_lead_ms();
    return lead > kClockOffsetMaxMs || lead < -kClockOffsetMaxMs;
  }
  /// The same for a peer's clock, as it sees it: it takes no publishes.
  bool clock_wrong(NodeIx peer) const;
  /// The store holds strokes of that origin with times up to `ts`.
  void holds(const Origin& origin, TimeUs ts);
  /// Strokes of that origin have arrived whose times are more than a day ahead, up to `ts`.
  void ahead(const Origin& origin, TimeUs ts);
  /// Nodes whose strokes have times more than a day ahead.
  std::vector<StrokesAhead> strokes_ahead() const;

 private:
  /// It has answered for so long with this node's list, and has not dialled this node.
  bool is_one_way(NodeIx node, MonotonicMs for_ms) const;
  void note_accepted(NodeIx node, const Epoch& accepts);
  void begin_epoch(NodeIx node, const Epoch& epoch);
  bool has_uncounted() const {
    return cluster_.next() != nullptr && cluster_.next()->hash() == uncounted_list_;
  }
  void note_list(NodeIx node, std::uint64_t list_hash);
  void note_duplicate(NodeIx node, const PeerDialled& call);
  void report_duplicate(NodeIx node);
  void check_superseded();
  void check_clock();
  /// The clock that is nearest to `of` among the middle ones, as an offset from ours. There are two for an even number of nodes.
  std::int64_t middle_clock_ms(std::int64_t of) const;
  std::uint64_t ahead_ms(TimeUs ts) const;

  struct Furthest {
    TimeUs ts = 0;
    MonotonicMs logged_ms = 0;
  };

  Turn& turn_;
  const ClusterMap& cluster_;
  const Identity& identity_;
  const Epoch own_epoch_;
  ByPeer<Peer> peers_;
  std::uint64_t sessions_ = 1;
  Epoch rival_;  ///< the last process that a peer used in this one's place
  bool superseded_ = false;
  bool is_dialled_by_member_ = false;
  /// The latest time of each node's strokes, whether the node is on our list or not.
  std::map<NodeId, Furthest, std::less<>> furthest_;
  std::uint64_t uncounted_list_ = 0;  ///< the hash of the next list at note_uncounted()
  NodeId stranger_;                   ///< the last one; empty: there was none
  MonotonicMs stranger_ms_ = 0;
  MonotonicMs stranger_logged_ms_ = 0;
  // Every publish needs the lead, and every heartbeat may change it: it is computed when both have happened.
  mutable std::int64_t clock_lead_ms_ = 0;
  mutable bool clocks_changed_ = false;
  bool clock_logged_ = false;  ///< that our clock is wrong
};

}  // namespace inkmesh::core
