#include "core/cluster/membership.h"

#include <algorithm>
#include <utility>

namespace inkmesh::core {

// ---- liveness --------------------------------------------------------------------------------------------------

bool Membership::heard(NodeIx node, const Epoch& epoch) {
  Peer& peer = peers_[node];
  if (epoch != peer.process.epoch) {
    // The address may lead to this process by now.
    if (!is_at_address(node, epoch) && turn_.ms() >= peer.handshake.next_probe_ms) {
      peer.handshake.next_probe_ms = turn_.ms() + kProbeAgainMs;
      turn_.emit(ProbePeer{cluster_.id(node)});
    }
    return false;
  }
  peer.liveness.heard_ms = turn_.ms();
  if (std::exchange(peer.liveness.state, State::up) != State::down) return true;
  // It may have strokes of nodes that were away with it.
  begin_session(node);
  peer.liveness.linked_since_ms = turn_.ms();
  turn_.log_repeated(Severity::info, "up " + cluster_.id(node),
                     "peer " + cluster_.id(node) + " is up again, in the same epoch");
  return true;
}

void Membership::begin_session(NodeIx node) {
  ++peers_[node].history.session;
  ++sessions_;
}

void Membership::begin_epoch(NodeIx node, const Epoch& epoch) {
  Peer& peer = peers_[node];
  begin_session(node);
  peer.history.process_began = peer.history.session;
  peer.history.was_heard = true;
  peer.process = {};
  peer.process.epoch = epoch;
  Liveness& fresh = peer.liveness = {State::up};
  fresh.heard_ms = fresh.called_ms = fresh.heartbeat_ms = fresh.linked_since_ms = turn_.ms();
  peer.handshake.next_probe_ms = 0;
  peer.other_version.reset();
  rivals_.forget_duplicate(node);
  turn_.log_repeated(Severity::info, "up " + cluster_.id(node), "peer " + cluster_.id(node) + " is up, epoch " + epoch);
}

void Membership::note_answer(NodeIx node, const Hello& hello) {
  Peer& peer = peers_[node];
  peer.handshake.answer = hello;
  peer.handshake.key_refused.reset();
  if (identity_.is_foreign(hello.profile)) {
    if (is_peer(node, hello.epoch)) refuse(node);
    return rivals_.note_accepted(node, {});
  }
  const bool accepts_us = hello.accepts == own_epoch_;
  const bool counts = accepts_us || (hello.accepts != kRemovedNode && identity_.has_authority(hello.profile));
  rivals_.note_accepted(node, counts ? hello.accepts : Epoch(), identity_.must_wait(hello.profile));
  if (!is_peer(node, hello.epoch)) {
    const bool has_dialled = hello.epoch == peer.handshake.caller || accepts_us;
    if (identity_.must_wait(hello.profile)) return;
    if (!has_dialled) {
      if (peer.handshake.one_way_since_ms == 0) peer.handshake.one_way_since_ms = turn_.ms();
      return;
    }
    begin_epoch(node, hello.epoch);
  }
  peer.handshake.one_way_since_ms = 0;
  peer.handshake.answers = true;
  heard(node, hello.epoch);
  note_hello(node, hello);
  const bool was_linked = std::exchange(peer.liveness.linked, accepts_us);
  if (was_linked != accepts_us) peer.liveness.linked_since_ms = turn_.ms();
  // Earlier frames are lost: the mesh has dropped them.
  if (accepts_us && !was_linked) begin_session(node);
}

void Membership::refuse(NodeIx node) {
  const std::optional<Hello> answer = handshake(node).answer;
  forget(node);
  peers_[node].handshake.answer = answer;
}

void Membership::note_disconnected(NodeIx node) {
  Peer& peer = peers_[node];
  // This is the first sign that a process has ended. The last strokes that it sent may be lost with it.
  begin_session(node);
  peer.handshake.answers = false;
  peer.handshake.answer.reset();
  peer.handshake.one_way_since_ms = 0;
  peer.liveness.linked = false;
  peer.liveness.linked_since_ms = turn_.ms();
  rivals_.note_disconnected(node);
}

void Membership::note_call(NodeIx node, const PeerDialled& call) {
  Peer& peer = peers_[node];
  const Epoch& epoch = call.hello.epoch;
  if (identity_.is_foreign(call.hello.profile)) {
    if (is_peer(node, epoch)) refuse(node);
    return;
  }
  peer.handshake.caller = epoch;
  is_dialled_by_member_ = is_dialled_by_member_ || call.hello.profile.standing == Standing::member;
  if (!is_peer(node, epoch) && peer.handshake.answer && is_at_address(node, epoch))
    note_answer(node, Hello(*peer.handshake.answer));
  if (!heard(node, epoch)) {
    if (peer.handshake.answers) rivals_.note_duplicate(node, {epoch, call.address}, peer.process.epoch);
    return;
  }
  peer.liveness.called_ms = turn_.ms();
  note_hello(node, call.hello);
  // Frames on its last connection may be lost.
  if (call.first) begin_session(node);
}

void Membership::note_hello(NodeIx node, const Hello& hello) {
  Process& known = peers_[node].process;
  known.profile = hello.profile;
  const std::uint64_t before = std::exchange(known.list_hash, hello.list_hash);
  if (before == hello.list_hash) return;
  known.has_changed_list = before != 0;
  // The comparisons and handovers with the peer hold for its old list.
  if (known.has_changed_list) begin_session(node);
  // The peer may be about to tell this node that it joins.
  known.report_list_ms = turn_.ms() + kFollowListMs;
}

void Membership::report_lists(bool joins) {
  for (const NodeIx node : cluster_.contacts()) {
    MonotonicMs& report_ms = peers_[node].process.report_list_ms;
    // The peers take the list one after the other.
    if (report_ms != 0 && joins) report_ms = turn_.ms() + kFollowListMs;
    if (report_ms == 0 || turn_.ms() < report_ms) continue;
    report_ms = 0;
    if (process(node).list_hash == 0 || same_list(node) || has_next_list(node)) continue;
    turn_.log_repeated(Severity::error, "other list " + cluster_.id(node),
                       "peer " + cluster_.id(node) + " runs with another node list, replicas or ack (here: " +
                           std::to_string(cluster_.size()) + " nodes, replicas " + std::to_string(cluster_.replicas()) +
                           ", ack of " + cluster_.layout().quorum_text() + "): give every node the same cluster.yaml");
  }
}

void Membership::forget(NodeIx node) {
  begin_session(node);
  Peer fresh;
  fresh.history = peers_[node].history;
  fresh.history.process_began = fresh.history.session;
  peers_[node] = fresh;
  rivals_.forget(node);
}

void Membership::note_key_refused(NodeIx node, KeyRefused::By by) {
  if (std::exchange(peers_[node].handshake.key_refused, by) == by) return;
  const NodeId& id = cluster_.id(node);
  turn_.log_repeated(
      Severity::warning, "key " + id,
      by == KeyRefused::By::peer
          ? "peer " + id + " refuses this node's key: its cluster file lacks this node, or has another key for it"
          : "the process at the mesh address of " + id + " has another key than this node's cluster file gives for it");
}

void Membership::note_version(NodeIx node, std::uint8_t version) {
  std::optional<OtherVersion>& known = peers_[node].other_version;
  const bool is_logged = known && known->version == version && turn_.ms() < known->logged_ms + kLogAgainMs;
  known = OtherVersion{version, turn_.ms(), is_logged ? known->logged_ms : turn_.ms()};
  if (is_logged) return;
  turn_.log(Severity::warning, "peer " + cluster_.id(node) + " uses version " + std::to_string(version) +
                                   " of the mesh protocol, in a release that this node cannot talk to: they exchange "
                                   "no strokes until both run the same release");
}

void Membership::note_heartbeat(NodeIx node, const Heartbeat& beat) {
  peers_[node].liveness.heartbeat_ms = turn_.ms();
  Process& peer = peers_[node].process;
  if (peer.full != beat.full) {
    turn_.log_repeated(Severity::warning, "full " + cluster_.id(node),
                       "the store of peer " + cluster_.id(node) + (beat.full ? " is full" : " has free space again"));
  }
  peer.full = beat.full;
  peer.needs_resync = beat.needs_resync;
}

void Membership::note_stranger(const NodeId& id) {
  if (id != stranger_ || turn_.ms() >= stranger_logged_ms_ + kLogAgainMs) {
    stranger_logged_ms_ = turn_.ms();
    turn_.log(Severity::error,
              "node " + id +
                  " has connected to this node and is not on its node list: give every node the same cluster.yaml");
  }
  stranger_ = id;
  stranger_ms_ = turn_.ms();
}

void Membership::tick() {
  const auto is_linked = [this](NodeIx node) { return liveness(node).linked; };
  rivals_.tick(std::any_of(cluster_.peers().begin(), cluster_.peers().end(), is_linked));
  for (const NodeIx node : cluster_.contacts()) {
    if (!up(node)) continue;
    Liveness& peer = peers_[node].liveness;
    const MonotonicMs silent_ms = turn_.ms() - peer.heard_ms;
    const bool down = silent_ms >= kDownMs || (!peer.linked && silent_ms >= kDownUnlinkedMs);
    if (down) {
      peer.state = State::down;
      // The last strokes that it sent may be lost, whether the link has told so or not.
      begin_session(node);
      // Frames are not sent to it any more. The new connection tells it to compare.
      turn_.emit(Redial{cluster_.id(node)});
      turn_.log_repeated(Severity::warning, "down " + cluster_.id(node),
                         "peer " + cluster_.id(node) + " is down: silent for " + std::to_string(silent_ms) + " ms");
    } else if (silent_ms >= kSuspectMs) {
      peer.state = State::suspect;
    }
  }
}

// ---- the state of peers ---------------------------------------------------------------------------------------------

/// One late answer comes from a lost packet or a busy peer.
void Membership::note_round_trip(NodeIx node, MonotonicMs ms) {
  Distance& peer = peers_[node].distance;
  const MonotonicMs before_ms = std::exchange(peer.last_sample_ms, std::min(ms, kRoundTripMaxMs));
  const bool is_here = cluster_.layout().same_zone(node, cluster_.self());
  peer.round_trip_ms = is_here ? 0 : std::min(before_ms, peer.last_sample_ms);
}

void Membership::put_near_first(std::vector<NodeIx>& nodes) const {
  const auto is_near = [this](NodeIx node) { return !is_distant(node); };
  if (!std::is_partitioned(nodes.begin(), nodes.end(), is_near))
    std::stable_partition(nodes.begin(), nodes.end(), is_near);
}

bool Membership::has_other_lists() const {
  if (cluster_.has_left()) return true;
  // This node's store may be the one of the wrong cluster.
  if (2 * foreign_peers() > cluster_.contacts().size()) return true;
  // Also if it is on the next list by now: it has yet to tell whether it has acknowledged strokes.
  if (!stranger_.empty() && turn_.ms() < stranger_ms_ + kStrangerMs) return true;
  for (const NodeIx node : cluster_.contacts()) {
    if (!up(node) || process(node).list_hash == 0) continue;
    if (!(cluster_.layout().has(node) ? same_list(node) : has_next_list(node))) return true;
  }
  return false;
}

bool Membership::has_quorum() const {
  Quorum quorum = cluster_.quorum();
  quorum.add(cluster_.self());
  for (const NodeIx node : cluster_.contacts()) {
    if (up(node)) quorum.add(node);
  }
  return quorum.is_reached();
}

std::size_t Membership::missing() const {
  const std::vector<NodeIx>& peers = cluster_.peers();
  return static_cast<std::size_t>(std::count_if(peers.begin(), peers.end(), [this](NodeIx peer) { return !up(peer); }));
}

bool Membership::expects_call() const {
  return std::any_of(cluster_.peers().begin(), cluster_.peers().end(), [this](NodeIx node) {
    const Handshake& peer = handshake(node);
    return peer.answer && !peer.answers && peer.answer->accepts != kRemovedNode &&
           !identity_.is_foreign(peer.answer->profile);
  });
}

Standing Membership::standing_of_newcomer() const {
  if (!is_dialled_by_member_) return Standing::unknown;
  const auto belongs = [this](NodeIx node) {
    const std::optional<Hello>& answer = handshake(node).answer;
    return answer && !identity_.is_foreign(answer->profile) && answer->profile.standing != Standing::unknown;
  };
  return std::all_of(cluster_.peers().begin(), cluster_.peers().end(), belongs) ? Standing::verified
                                                                                : Standing::dialled;
}

bool Membership::is_one_way(NodeIx node, MonotonicMs for_ms) const {
  const Handshake& peer = handshake(node);
  return peer.answer && peer.answer->list_hash == cluster_.list_hash() && peer.one_way_since_ms != 0 &&
         turn_.ms() >= peer.one_way_since_ms + for_ms;
}

bool Membership::is_not_called_back(MonotonicMs for_ms) const {
  return std::any_of(cluster_.peers().begin(), cluster_.peers().end(),
                     [&](NodeIx node) { return process(node).epoch.empty() && is_one_way(node, for_ms); });
}

bool Membership::is_misplaced() const {
  const auto one_way = std::count_if(cluster_.peers().begin(), cluster_.peers().end(),
                                     [this](NodeIx node) { return is_one_way(node, kOneWayMs); });
  return 2 * static_cast<std::size_t>(one_way) > cluster_.size() && has_quorum();
}

std::size_t Membership::foreign_peers() const {
  const auto is_foreign = [this](NodeIx node) {
    return handshake(node).answer && identity_.is_foreign(handshake(node).answer->profile);
  };
  return static_cast<std::size_t>(std::count_if(cluster_.contacts().begin(), cluster_.contacts().end(), is_foreign));
}

std::string Membership::name_of(State state) {
  switch (state) {
    case State::up:
      return "up";
    case State::suspect:
      return "suspect";
    case State::down:
      return "down";
    case State::unknown:
      break;
  }
  return "unknown";
}

}  // namespace inkmesh::core
