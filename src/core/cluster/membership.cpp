#include "core/cluster/membership.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace inkmesh::core {
namespace {

std::string process_text(const DuplicateProcess& process) {
  return "epoch " + process.epoch + (process.address.empty() ? "" : " at " + process.address);
}

}  // namespace

// ---- liveness --------------------------------------------------------------------------------------------------

bool Membership::heard(NodeIx node, const Epoch& epoch) {
  Peer& peer = peers_[node];
  if (epoch != peer.epoch) {
    // The address may lead to this process by now.
    if (!is_at_address(node, epoch) && turn_.ms() >= peer.next_probe_ms) {
      peer.next_probe_ms = turn_.ms() + kProbeAgainMs;
      turn_.emit(ProbePeer{cluster_.id(node)});
    }
    return false;
  }
  peer.heard_ms = turn_.ms();
  const bool was_down = peer.state == State::down;
  peer.state = State::up;
  if (!was_down) return true;
  // It may have strokes of nodes that were away with it.
  begin_session(node);
  peer.linked_since_ms = turn_.ms();
  clocks_changed_ = true;
  turn_.log_repeated(Severity::info, "up " + cluster_.id(node),
                     "peer " + cluster_.id(node) + " is up again, in the same epoch");
  return true;
}

void Membership::begin_session(NodeIx node) {
  ++peers_[node].session;
  ++sessions_;
}

void Membership::begin_epoch(NodeIx node, const Epoch& epoch) {
  Peer& peer = peers_[node];
  begin_session(node);
  peer.epoch = epoch;
  peer.was_heard = true;
  peer.process_began = peer.session;
  peer.linked = false;
  peer.full = false;
  peer.needs_resync = true;
  peer.clock_known = false;
  peer.list_hash = 0;
  peer.state = State::up;
  peer.heard_ms = peer.called_ms = peer.heartbeat_ms = peer.linked_since_ms = turn_.ms();
  peer.doubted_ms = 0;
  peer.other_version_ms = 0;
  peer.duplicate = {};
  peer.next_probe_ms = 0;
  clocks_changed_ = true;
  turn_.log_repeated(Severity::info, "up " + cluster_.id(node), "peer " + cluster_.id(node) + " is up, epoch " + epoch);
}

void Membership::note_answer(NodeIx node, const Hello& hello) {
  Peer& peer = peers_[node];
  peer.answer = hello;
  peer.key_refused.reset();
  if (identity_.is_foreign(hello.profile)) {
    if (is_peer(node, hello.epoch)) refuse(node);
    return note_accepted(node, {});
  }
  const bool accepts_us = hello.accepts == own_epoch_;
  const bool counts = accepts_us || (hello.accepts != kRemovedNode && identity_.has_authority(hello.profile));
  note_accepted(node, counts ? hello.accepts : Epoch());
  if (!is_peer(node, hello.epoch)) {
    const bool has_dialled = hello.epoch == peer.caller || accepts_us;
    if (identity_.must_wait(hello.profile)) return;
    if (!has_dialled) {
      if (peer.one_way_since_ms == 0) peer.one_way_since_ms = turn_.ms();
      return;
    }
    begin_epoch(node, hello.epoch);
  }
  peer.one_way_since_ms = 0;
  heard(node, hello.epoch);
  peer.answers = true;
  peer.profile = hello.profile;
  note_list(node, hello.list_hash);
  const bool was_linked = std::exchange(peer.linked, accepts_us);
  if (was_linked != accepts_us) peer.linked_since_ms = turn_.ms();
  // Earlier frames are lost: the mesh has dropped them.
  if (accepts_us && !was_linked) begin_session(node);
}

void Membership::note_accepted(NodeIx node, const Epoch& accepts) {
  Peer& peer = peers_[node];
  peer.accepts = accepts;
  peer.answered_ms = turn_.ms();
  if (accepts == own_epoch_ || accepts.empty()) {
    peer.accepts_other_since_ms = 0;
  } else if (peer.accepts_other_since_ms == 0) {
    peer.accepts_other_since_ms = turn_.ms();
  }
  // A peer that has not accepted this process yet names the one that ran as this node before.
  if (accepts == own_epoch_) peer.accepted_us = true;
  if (peer.accepts_other_since_ms != 0 && peer.accepted_us) rival_ = accepts;
}

void Membership::refuse(NodeIx node) {
  const std::optional<Hello> answer = peers_[node].answer;
  forget(node);
  peers_[node].answer = answer;
}

void Membership::note_disconnected(NodeIx node) {
  Peer& peer = peers_[node];
  // This is the first sign that a process has ended. The last strokes that it sent may be lost with it.
  begin_session(node);
  peer.answers = peer.linked = false;
  peer.answer.reset();
  peer.one_way_since_ms = 0;
  peer.linked_since_ms = turn_.ms();
  peer.accepts_other_since_ms = 0;
}

void Membership::note_call(NodeIx node, const PeerDialled& call) {
  Peer& peer = peers_[node];
  const Epoch& epoch = call.hello.epoch;
  if (identity_.is_foreign(call.hello.profile)) {
    if (is_peer(node, epoch)) refuse(node);
    return;
  }
  peer.caller = epoch;
  is_dialled_by_member_ = is_dialled_by_member_ || call.hello.profile.standing == Standing::member;
  if (!is_peer(node, epoch) && peer.answer && is_at_address(node, epoch)) note_answer(node, Hello(*peer.answer));
  if (!heard(node, epoch)) {
    if (peer.answers) note_duplicate(node, call);
    return;
  }
  peer.called_ms = turn_.ms();
  peer.profile = call.hello.profile;
  note_list(node, call.hello.list_hash);
  // Frames on its last connection may be lost.
  if (call.first) begin_session(node);
}

void Membership::note_list(NodeIx node, std::uint64_t list_hash) {
  Peer& peer = peers_[node];
  const std::uint64_t before = std::exchange(peer.list_hash, list_hash);
  if (before == list_hash) return;
  // The comparisons and handovers with the peer hold for its old list.
  if (before != 0) begin_session(node);
  // The peer may be about to tell this node that it joins.
  peer.report_list_ms = turn_.ms() + kFollowListMs;
}

void Membership::report_lists(bool joins) {
  for (const NodeIx node : cluster_.contacts()) {
    MonotonicMs& report_ms = peers_[node].report_list_ms;
    // The peers take the list one after the other.
    if (report_ms != 0 && joins) report_ms = turn_.ms() + kFollowListMs;
    if (report_ms == 0 || turn_.ms() < report_ms) continue;
    report_ms = 0;
    if (peers_[node].list_hash == 0 || same_list(node) || has_next_list(node)) continue;
    turn_.log_repeated(Severity::error, "other list " + cluster_.id(node),
                       "peer " + cluster_.id(node) + " runs with another node list, replicas or ack (here: " +
                           std::to_string(cluster_.size()) + " nodes, replicas " + std::to_string(cluster_.replicas()) +
                           ", ack of " + cluster_.layout().quorum_text() + "): give every node the same cluster.yaml");
  }
}

void Membership::forget(NodeIx node) {
  begin_session(node);
  Peer fresh;
  fresh.session = fresh.process_began = peers_[node].session;
  fresh.was_heard = peers_[node].was_heard;
  peers_[node] = fresh;
  clocks_changed_ = true;
}

void Membership::note_key_refused(NodeIx node, KeyRefused::By by) {
  if (std::exchange(peers_[node].key_refused, by) == by) return;
  const NodeId& id = cluster_.id(node);
  turn_.log_repeated(
      Severity::warning, "key " + id,
      by == KeyRefused::By::peer
          ? "peer " + id + " refuses this node's key: its cluster file lacks this node, or has another key for it"
          : "the process at the mesh address of " + id + " has another key than this node's cluster file gives for it");
}

void Membership::note_version(NodeIx node, std::uint8_t version) {
  Peer& peer = peers_[node];
  const bool same = peer.other_version_ms != 0 && peer.other_version == version;
  peer.other_version = version;
  peer.other_version_ms = turn_.ms();
  if (same && turn_.ms() < peer.other_version_logged_ms + kLogAgainMs) return;
  peer.other_version_logged_ms = turn_.ms();
  turn_.log(Severity::warning, "peer " + cluster_.id(node) + " uses version " + std::to_string(version) +
                                   " of the mesh protocol, in a release that this node cannot talk to: they exchange "
                                   "no strokes until both run the same release");
}

void Membership::note_heartbeat(NodeIx node, const Heartbeat& beat) {
  Peer& peer = peers_[node];
  peer.heartbeat_ms = turn_.ms();
  if (peer.full != beat.full) {
    turn_.log_repeated(Severity::warning, "full " + cluster_.id(node),
                       "the store of peer " + cluster_.id(node) + (beat.full ? " is full" : " has free space again"));
  }
  peer.full = beat.full;
  peer.needs_resync = beat.needs_resync;
  const auto theirs = static_cast<std::int64_t>(beat.wall_us);
  const auto ours = static_cast<std::int64_t>(turn_.now().wall_us);
  peer.clock_offset_ms = (theirs - ours) / 1000 + static_cast<std::int64_t>(peer.round_trip_ms / 2);
  peer.clock_known = true;
  clocks_changed_ = true;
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
  check_clock();
  check_superseded();
  for (const NodeIx node : cluster_.contacts()) {
    Peer& peer = peers_[node];
    if (!peer.duplicate.process.epoch.empty()) report_duplicate(node);
    if (!up(node)) continue;
    const MonotonicMs silent_ms = turn_.ms() - peer.heard_ms;
    const bool down = silent_ms >= kDownMs || (!peer.linked && silent_ms >= kDownUnlinkedMs);
    if (down) {
      peer.state = State::down;
      // The last strokes that it sent may be lost, whether the link has told so or not.
      begin_session(node);
      clocks_changed_ = true;
      // Frames are not sent to it any more. The new connection tells it to compare.
      turn_.emit(Redial{cluster_.id(node)});
      turn_.log_repeated(Severity::warning, "down " + cluster_.id(node),
                         "peer " + cluster_.id(node) + " is down: silent for " + std::to_string(silent_ms) + " ms");
    } else if (silent_ms >= kSuspectMs) {
      peer.state = State::suspect;
    }
  }
}

// ---- two processes under one id -------------------------------------------------------------------------------------

void Membership::note_duplicate(NodeIx node, const PeerDialled& call) {
  Peer::Duplicate& known = peers_[node].duplicate;
  const bool present = !known.process.epoch.empty() && turn_.ms() <= known.heard_ms + kDuplicateGoneMs;
  if (present && known.process.epoch != call.hello.epoch) return;
  if (!present) known = {{call.hello.epoch, call.address}, turn_.ms(), 0, 0};
  known.heard_ms = turn_.ms();
}

std::optional<DuplicateProcess> Membership::duplicate(NodeIx peer) const {
  const Peer::Duplicate& known = peers_[peer].duplicate;
  return known.logged_ms == 0 ? std::nullopt : std::optional(known.process);
}

void Membership::report_duplicate(NodeIx node) {
  Peer::Duplicate& known = peers_[node].duplicate;
  if (turn_.ms() > known.heard_ms + kDuplicateGoneMs) {
    if (known.logged_ms != 0) turn_.log(Severity::info, "one process runs as " + cluster_.id(node) + " again");
    known = {};
    return;
  }
  if (known.heard_ms < known.since_ms + kDuplicateAfterMs) return;
  if (known.logged_ms != 0 && turn_.ms() < known.logged_ms + kLogAgainMs) return;
  known.logged_ms = turn_.ms();
  turn_.log(Severity::error, "two processes run as " + cluster_.id(node) + ": this node uses epoch " +
                                 peers_[node].epoch + " and ignores " + process_text(known.process) +
                                 ". Stop one of the two");
}

/// Only the time between two answers counts. A peer that has named the previous process just after a restart may have died since.
void Membership::check_superseded() {
  const auto insisted_ms = [](const Peer& peer) { return peer.answered_ms - peer.accepts_other_since_ms; };
  bool is_accepted = false;
  const Peer* accepts_other = nullptr;  // for the longest time
  for (const NodeIx node : cluster_.peers()) {
    const Peer& peer = peers_[node];
    is_accepted = is_accepted || peer.linked;
    if (peer.accepts_other_since_ms == 0) continue;
    const bool longer = accepts_other == nullptr || insisted_ms(peer) > insisted_ms(*accepts_other);
    if (longer) accepts_other = &peer;
  }
  if (accepts_other != nullptr) {
    if (superseded_ || insisted_ms(*accepts_other) < kDuplicateAfterMs) return;
    superseded_ = true;
    rival_ = accepts_other->accepts;
    turn_.log(Severity::error, why_superseded() + ". Until then this process accepts no clients");
  } else if (superseded_ && is_accepted) {
    superseded_ = false;
    turn_.log(Severity::info, "the other nodes use this process again: it accepts clients");
  }
}

std::string Membership::why_superseded() const {
  return "another process runs as " + cluster_.id(cluster_.self()) + ", epoch " + rival_ +
         ", and the other nodes use that one: stop one of the two";
}

// ---- clocks ---------------------------------------------------------------------------------------------------------

void Membership::holds(const Origin& origin, TimeUs ts) {
  const std::string_view node = node_of(origin);
  auto known = furthest_.find(node);
  if (known == furthest_.end()) {
    if (furthest_.size() >= kFurthestMax) {
      const auto nearest = std::min_element(furthest_.begin(), furthest_.end(),
                                            [](const auto& a, const auto& b) { return a.second.ts < b.second.ts; });
      if (ts <= nearest->second.ts) return;
      furthest_.erase(nearest);
    }
    known = furthest_.emplace(node, Furthest{}).first;
  }
  known->second.ts = std::max(known->second.ts, ts);
}

void Membership::ahead(const Origin& origin, TimeUs ts) {
  holds(origin, ts);
  const auto known = furthest_.find(node_of(origin));
  if (known == furthest_.end()) return;
  MonotonicMs& logged_ms = known->second.logged_ms;
  if (logged_ms != 0 && turn_.ms() < logged_ms + kLogAgainMs) return;
  logged_ms = turn_.ms();
  turn_.log(Severity::error,
            "strokes of " + origin + " have times more than a day ahead (" + std::to_string(ahead_ms(ts) / 3'600'000) +
                " hours): that node's clock was wrong. The strokes are kept, and are painted over newer "
                "ones until that time has come");
}

std::uint64_t Membership::ahead_ms(TimeUs ts) const {
  const TimeUs wall_us = turn_.now().wall_us;
  return ts > wall_us + kTsLeadMaxUs ? (ts - wall_us) / 1000 : 0;
}

std::vector<StrokesAhead> Membership::strokes_ahead() const {
  std::vector<StrokesAhead> all;
  for (const auto& [node, furthest] : furthest_) {
    const std::uint64_t ms = ahead_ms(furthest.ts);
    if (ms != 0) all.push_back({node, ms});
  }
  return all;
}

/// One late answer comes from a lost packet or a busy peer.
void Membership::note_round_trip(NodeIx node, MonotonicMs ms) {
  Peer& peer = peers_[node];
  const MonotonicMs before_ms = std::exchange(peer.last_round_trip_ms, std::min(ms, kRoundTripMaxMs));
  const bool is_here = cluster_.layout().same_zone(node, cluster_.self());
  peer.round_trip_ms = is_here ? 0 : std::min(before_ms, peer.last_round_trip_ms);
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
    if (!up(node) || peers_[node].list_hash == 0) continue;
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

std::string Membership::clock_error() const {
  return std::to_string(std::abs(clock_lead_ms()) / 1000) + " s off the median of all nodes";
}

void Membership::check_clock() {
  if (clock_wrong() == clock_logged_) return;
  clock_logged_ = !clock_logged_;
  if (clock_logged_) {
    turn_.log_repeated(
        Severity::error, "clock",
        "this node's clock is " + clock_error() + ": it accepts no publishes until the clock is corrected");
  } else {
    turn_.log_repeated(Severity::info, "clock", "this node's clock is right again: publishes are accepted");
  }
}

std::size_t Membership::missing() const {
  const std::vector<NodeIx>& peers = cluster_.peers();
  return static_cast<std::size_t>(std::count_if(peers.begin(), peers.end(), [this](NodeIx peer) { return !up(peer); }));
}

bool Membership::expects_call() const {
  return std::any_of(cluster_.peers().begin(), cluster_.peers().end(), [this](NodeIx node) {
    const Peer& peer = peers_[node];
    return peer.answer && !peer.answers && peer.answer->accepts != kRemovedNode &&
           !identity_.is_foreign(peer.answer->profile);
  });
}

Standing Membership::standing_of_newcomer() const {
  if (!is_dialled_by_member_) return Standing::unknown;
  const auto belongs = [this](NodeIx node) {
    const std::optional<Hello>& answer = peers_[node].answer;
    return answer && !identity_.is_foreign(answer->profile) && answer->profile.standing != Standing::unknown;
  };
  return std::all_of(cluster_.peers().begin(), cluster_.peers().end(), belongs) ? Standing::verified
                                                                                : Standing::dialled;
}

bool Membership::is_one_way(NodeIx node, MonotonicMs for_ms) const {
  const Peer& peer = peers_[node];
  return peer.answer && peer.answer->list_hash == cluster_.list_hash() && peer.one_way_since_ms != 0 &&
         turn_.ms() >= peer.one_way_since_ms + for_ms;
}

bool Membership::is_not_called_back(MonotonicMs for_ms) const {
  return std::any_of(cluster_.peers().begin(), cluster_.peers().end(),
                     [&](NodeIx node) { return peers_[node].epoch.empty() && is_one_way(node, for_ms); });
}

bool Membership::is_misplaced() const {
  const auto one_way = std::count_if(cluster_.peers().begin(), cluster_.peers().end(),
                                     [this](NodeIx node) { return is_one_way(node, kOneWayMs); });
  return 2 * static_cast<std::size_t>(one_way) > cluster_.size() && has_quorum();
}

std::size_t Membership::foreign_peers() const {
  const auto is_foreign = [this](NodeIx node) {
    return peers_[node].answer && identity_.is_foreign(peers_[node].answer->profile);
  };
  return static_cast<std::size_t>(std::count_if(cluster_.contacts().begin(), cluster_.contacts().end(), is_foreign));
}

/// Two nodes alone cannot tell which clock is wrong: each takes its own for right.
std::int64_t Membership::middle_clock_ms(std::int64_t of) const {
  std::vector<std::int64_t> offsets{0};
  for (const NodeIx node : cluster_.peers()) {
    if (up(node) && peers_[node].clock_known) offsets.push_back(peers_[node].clock_offset_ms);
  }
  std::sort(offsets.begin(), offsets.end());
  const std::int64_t low = offsets[(offsets.size() - 1) / 2];
  const std::int64_t high = offsets[offsets.size() / 2];
  return std::abs(low - of) < std::abs(high - of) ? low : high;
}

std::int64_t Membership::clock_lead_ms() const {
  if (!clocks_changed_) return clock_lead_ms_;
  clocks_changed_ = false;
  return clock_lead_ms_ = -middle_clock_ms(0);
}

bool Membership::clock_wrong(NodeIx peer) const {
  const std::int64_t theirs = peers_[peer].clock_offset_ms;
  return peers_[peer].clock_known && std::abs(theirs - middle_clock_ms(theirs)) > kClockOffsetMaxMs;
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
