// This node's knowledge of each peer: which process it is, whether it is up, its cluster file and its store.
//
// Two processes may run under one node id by mistake, a cluster file may have an address of another cluster, and packets
// of a process may arrive after its end. So a process is the peer only if it answers at the peer's advertised address,
// has dialled this node, and is of no other cluster (identity.h): the file of each leads to the other. Everything from other
// processes under that id is ignored. rivals.h reports such processes.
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
#include <optional>
#include <string>
#include <vector>

#include "core/cluster/cluster_map.h"
#include "core/cluster/identity.h"
#include "core/cluster/rivals.h"
#include "core/cluster/timing.h"
#include "core/cluster/turn.h"
#include "inkmesh/event.h"
#include "inkmesh/mesh_message.h"
#include "inkmesh/status_values.h"

namespace inkmesh::core {

class Membership {
 public:
  enum class State { unknown, up, suspect, down };

  /// What the process that is the peer reports about itself. Starts over with each process.
  struct Process {
    Epoch epoch;  ///< empty: none has been heard
    std::optional<Profile> profile;
    std::uint64_t list_hash = 0;     ///< 0: unknown
    MonotonicMs report_list_ms = 0;  ///< when its list is compared with ours for the log; 0: it was
    bool has_changed_list = false;   ///< since this process has met it
    bool full = false;
    bool needs_resync = true;  ///< until a heartbeat says otherwise
  };
  /// Failure detection. Starts over with each process.
  struct Liveness {
    State state = State::unknown;
    MonotonicMs heard_ms = 0;
    MonotonicMs called_ms = 0;        ///< its last Hello on the connection that carries its frames
    MonotonicMs heartbeat_ms = 0;     ///< its last heartbeat, which comes by gossip
    bool linked = false;              ///< it answers at its address, and accepts this process's frames
    MonotonicMs linked_since_ms = 0;  ///< when `linked` changed, or the peer came up without it
    MonotonicMs doubted_ms = 0;       ///< until then: it left a question unanswered
  };
  /// Who answers at the peer's address and who calls under its id, which decides which process is the peer.
  struct Handshake {
    std::optional<Hello> answer;  ///< the last one on our connection to its address, of any process
    bool answers = false;         ///< that connection stands, and the peer's process is at the other end
    Epoch caller;                 ///< the last process that has dialled this node under its id
    /// Since then the process that answers has not dialled this node. 0: it has, or none answers.
    MonotonicMs one_way_since_ms = 0;
    MonotonicMs next_probe_ms = 0;
    /// Why our last call failed, until the peer answers again. It outlasts the peer's process, because that changes no key.
    std::optional<KeyRefused::By> key_refused;
  };

  Membership(Turn& turn, const ClusterMap& cluster, const Identity& identity, const Epoch& own_epoch)
      : turn_(turn), cluster_(cluster), identity_(identity), own_epoch_(own_epoch), rivals_(turn, cluster, own_epoch) {}

  // ---- liveness ------------------------------------------------------------------------------------------------

  /// A frame or gossip came from a process with the peer's id. False: that process is not the peer.
  bool heard(NodeIx peer, const Epoch& epoch);
  bool is_peer(NodeIx peer, const Epoch& epoch) const {
    return epoch == process(peer).epoch;
  }
  bool is_at_address(NodeIx peer, const Epoch& epoch) const {
    return handshake(peer).answer && handshake(peer).answer->epoch == epoch;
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
    peers_[node].history.was_heard = true;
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
    return peers_[peer].history.session;
  }
  std::uint32_t process_began(NodeIx peer) const {
    return peers_[peer].history.process_began;
  }
  /// Also when the node list has changed.
  void begin_session(NodeIx node);
  /// Rises with the session of any peer. Never 0.
  std::uint64_t sessions() const {
    return sessions_;
  }

  // ---- the state of peers -------------------------------------------------------------------------------------------

  const Process& process(NodeIx peer) const {
    return peers_[peer].process;
  }
  const Liveness& liveness(NodeIx peer) const {
    return peers_[peer].liveness;
  }
  const Handshake& handshake(NodeIx peer) const {
    return peers_[peer].handshake;
  }
  const Rivals& rivals() const {
    return rivals_;
  }
  /// Some process of this node has heard the node, perhaps an earlier one.
  bool was_heard(NodeIx node) const {
    return peers_[node].history.was_heard;
  }
  /// Up or suspect: frames are sent to it, and its copies count. False for this node itself.
  bool up(NodeIx peer) const {
    return liveness(peer).state == State::up || liveness(peer).state == State::suspect;
  }
  /// It is down and leaves the cluster, and the move to the next list has begun.
  bool is_left_behind(NodeIx peer) const {
    return cluster_.moving_to() != nullptr && !cluster_.next()->has(peer) && !up(peer);
  }
  /// Up and linked: a question is likely to be answered.
  bool reachable(NodeIx peer) const {
    return up(peer) && liveness(peer).linked;
  }
  /// Reachable, and its frames and its gossip arrive too. These are three connections, and any one of them keeps a peer up.
  bool fully_connected(NodeIx peer) const {
    const Liveness& known = liveness(peer);
    return reachable(peer) && turn_.ms() < std::min(known.called_ms, known.heartbeat_ms) + kDownMs;
  }
  /// Its Hello says that its store may lack strokes that it has acknowledged.
  bool may_lack_strokes(NodeIx peer) const {
    return process(peer).profile && process(peer).profile->may_lack_strokes;
  }
  /// For any reason. Its Hello tells of lost strokes before its next frame, whereas a heartbeat may be late.
  bool needs_resync(NodeIx peer) const {
    return process(peer).needs_resync || may_lack_strokes(peer);
  }
  bool understands(NodeIx peer, Capability capability) const {
    const std::optional<Profile>& profile = process(peer).profile;
    return capability == Capability::none || (profile && profile->has(capability));
  }
  /// Reachable, or its link was lost a moment ago: it may come back at once, as after a reset. Otherwise the peer is probably
  /// dead, though not yet down.
  bool lately_reachable(NodeIx peer) const {
    const Liveness& known = liveness(peer);
    return up(peer) && (known.linked || turn_.ms() < known.linked_since_ms + kCutOffMs + delay_ms(peer));
  }
  /// It left a question unanswered: nothing depends on it alone for a while.
  void doubt(NodeIx peer) {
    peers_[peer].liveness.doubted_ms = turn_.ms() + kDoubtMs;
  }
  void answered(NodeIx peer) {
    peers_[peer].liveness.doubted_ms = 0;
  }
  void set_full(NodeIx peer, bool full) {
    peers_[peer].process.full = full;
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
    return process(peer).list_hash == cluster_.list_hash();
  }
  /// The peer has the list in force that is this node's next one.
  bool has_next_list(NodeIx peer) const {
    return cluster_.next() != nullptr && process(peer).list_hash == cluster_.next()->hash();
  }
  /// See ClusterMap.
  bool may_have_joined(NodeIx joining) const {
    return cluster_.may_have_joined(was_heard(joining));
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
    const std::optional<OtherVersion>& other = peers_[peer].other_version;
    return other && turn_.ms() < other->heard_ms + kStrangerMs ? other->version : 0;
  }
  static std::string name_of(State state);

  // ---- distance -----------------------------------------------------------------------------------------------------

  /// The peer has taken so long for an answer that needs no disk.
  void note_round_trip(NodeIx peer, MonotonicMs ms);
  /// The shorter one of the last two. 0: not known, or not of another zone.
  MonotonicMs round_trip_ms(NodeIx peer) const {
    return peers_[peer].distance.round_trip_ms;
  }
  /// It is in another zone, and people would notice a round trip to it.
  bool is_distant(NodeIx peer) const {
    return round_trip_ms(peer) >= kDistantMs;
  }
  /// How much longer an answer of the peer may take than that of a near one: a round trip, and another one after a lost packet.
  MonotonicMs delay_ms(NodeIx peer) const {
    return is_distant(peer) ? 2 * round_trip_ms(peer) : 0;
  }
  /// Moves the distant ones to the end, and keeps the order otherwise.
  void put_near_first(std::vector<NodeIx>& nodes) const;

 private:
  /// The only record that forget() keeps.
  struct History {
    std::uint32_t session = 0;
    std::uint32_t process_began = 0;  ///< the session with which the current process began
    bool was_heard = false;
  };
  struct Distance {
    MonotonicMs round_trip_ms = 0;
    MonotonicMs last_sample_ms = kRoundTripMaxMs;
  };
  struct OtherVersion {
    std::uint8_t version = 0;  ///< of the mesh protocol
    MonotonicMs heard_ms = 0;
    MonotonicMs logged_ms = 0;
  };
  struct Peer {
    History history;
    Liveness liveness;
    Process process;
    Handshake handshake;
    Distance distance;
    std::optional<OtherVersion> other_version;
  };

  /// It has answered for so long with this node's list, and has not dialled this node.
  bool is_one_way(NodeIx node, MonotonicMs for_ms) const;
  void begin_epoch(NodeIx node, const Epoch& epoch);
  bool has_uncounted() const {
    return cluster_.next() != nullptr && cluster_.next()->hash() == uncounted_list_;
  }
  /// Of the process that is the peer.
  void note_hello(NodeIx node, const Hello& hello);

  Turn& turn_;
  const ClusterMap& cluster_;
  const Identity& identity_;
  const Epoch own_epoch_;
  ByPeer<Peer> peers_;
  std::uint64_t sessions_ = 1;
  Rivals rivals_;
  bool is_dialled_by_member_ = false;
  std::uint64_t uncounted_list_ = 0;  ///< the hash of the next list at note_uncounted()
  NodeId stranger_;                   ///< the last one; empty: there was none
  MonotonicMs stranger_ms_ = 0;
  MonotonicMs stranger_logged_ms_ = 0;
};

}  // namespace inkmesh::core
