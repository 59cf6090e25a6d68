// Decides from Hellos which processes are peers, and what this node says in its own.
#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "core/parts.h"
#include "model/mix.h"

namespace inkmesh {

using core::NodeIx;
using RefusalReason = RefusedProcess::Reason;

namespace {

constexpr std::uint64_t kClusterIdStream = 4;

auto fields_of(const Profile& profile) {
  const auto& [capabilities, cluster, has_agreed_list, is_removed, has_uncounted, may_lack_strokes, standing,
               addresses] = profile;
  const auto& [value, parent, is_of_copy] = cluster;
  return std::tuple(capabilities, value, parent, is_of_copy, has_agreed_list, is_removed, has_uncounted,
                    may_lack_strokes, standing, addresses);
}

}  // namespace

// ---- other processes ------------------------------------------------------------------------------------------------

void Core::Parts::on(const PeerAnswered& event) {
  const Hello& hello = event.hello;
  if (hello.node == settings.self) return on_own_address(hello);
  const auto peer = cluster.find(hello.node);
  if (!peer) return;
  membership.note_answer(*peer, hello);
  if (identity.is_foreign(hello.profile)) {
    refusals.note(hello, {}, RefusalReason::other_cluster);
  } else if (hello.accepts == kRemovedNode) {
    if (identity.has_authority(hello.profile) && cluster.layout().has(*peer)) removal.add(hello.node);
  } else if (!membership.is_peer(*peer, hello.epoch)) {
    refusals.note(hello, {},
                  identity.must_wait(hello.profile) ? RefusalReason::other_addresses : RefusalReason::does_not_call);
  }
  if (membership.reachable(*peer)) removal.remove(hello.node);
  after_hello(*peer, hello);
}

void Core::Parts::on_own_address(const Hello& hello) {
  if (hello.epoch == settings.epoch || turn.ms() > started_ms + core::kOwnAddressMs) return;
  turn.emit(Halt{"another process already runs as " + hello.node + ", epoch " + hello.epoch +
                     ": it answers at the mesh address that the cluster file gives for this node. Stop one of the two",
                 true});
}

void Core::Parts::on(const PeerDialled& event) {
  const Hello& hello = event.hello;
  const auto peer = cluster.find(hello.node);
  if (!peer) return turn.emit(SendHello{hello.node, answer_stranger(event)});
  if (*peer == cluster.self()) {
    if (hello.epoch != settings.epoch) {
      turn.log_repeated(Severity::error, "another process tried to start",
                        "another process tried to start as " + hello.node + ", epoch " + hello.epoch +
                            (event.address.empty() ? "" : " at " + event.address));
    }
    return turn.emit(SendHello{hello.node, settings.epoch});
  }
  membership.note_call(*peer, event);
  const bool is_peer = membership.is_peer(*peer, hello.epoch);
  const bool peer_answers = membership.peer(*peer).answers;
  if (identity.is_foreign(hello.profile)) {
    refusals.note(hello, event.address, RefusalReason::other_cluster);
  } else if (!is_peer && !peer_answers && !membership.is_at_address(*peer, hello.epoch)) {
    refusals.note(hello, event.address, RefusalReason::wrong_address);
  }
  after_hello(*peer, hello);
  // A restarted node must not take its ended process for a rival.
  turn.emit(SendHello{hello.node, is_peer || peer_answers ? membership.peer(*peer).epoch : Epoch()});
}

void Core::Parts::after_hello(NodeIx peer, const Hello& hello) {
  if (membership.is_peer(peer, hello.epoch)) {
    refusals.forget(hello);
    lost_nodes.note_returned(peer, !hello.profile.value_or(Profile{}).may_lack_strokes);
    if (hello.profile) identity.adopt(hello.profile->cluster);
  }
  announce();
  check_session(peer);
}

/// Returns `accepts` for a caller that is on no list of this node.
Epoch Core::Parts::answer_stranger(const PeerDialled& call) {
  const Hello& hello = call.hello;
  if (list_change.has_left(hello) || cluster.has_left()) return {};
  if (identity.is_foreign(hello.profile)) {
    refusals.note(hello, call.address, RefusalReason::other_cluster);
    return {};
  }
  // A store is complete for a list only after all of its nodes had that list. So a restored backup removes nobody.
  const bool was_removed = epochs.has_met(hello.node) && !anti_entropy.needs_resync() && !removal.is_removed();
  const Profile profile = hello.profile.value_or(Profile{});
  if (profile.has_uncounted || !(was_removed || profile.is_removed)) {
    membership.note_stranger(hello.node);
  } else {
    refusals.note(hello, call.address, RefusalReason::removed);
  }
  return was_removed ? kRemovedNode : "";
}

// ---- this node ------------------------------------------------------------------------------------------------------

void Core::Parts::found_cluster() {
  const bool is_first = cluster.layout().nodes().front() == cluster.self();
  if (!is_first || cluster.next() != nullptr || !identity.can_found_with(identity.id())) return;
  const auto agrees = [this](NodeIx peer) {
    const std::optional<Profile>& theirs = membership.peer(peer).profile;
    return membership.reachable(peer) && membership.same_list(peer) && theirs &&
           identity.can_found_with(theirs->cluster);
  };
  if (std::all_of(cluster.peers().begin(), cluster.peers().end(), agrees))
    identity.found(core::mix(settings.seed ^ kClusterIdStream) | 1U);
}

Profile Core::Parts::profile() const {
  Profile profile;
  profile.cluster = identity.id();
  profile.has_agreed_list = has_agreed_list;
  profile.is_removed = removal.is_removed();
  const bool has_acknowledged = acks.has_acknowledged() || has_peer_strokes;
  profile.has_uncounted = has_acknowledged && epochs.needs_resync() == ResyncReason::new_or_lost;
  profile.may_lack_strokes = epochs.may_lack_strokes();
  profile.standing = identity.standing();
  profile.addresses = identity.addresses();
  return profile;
}

void Core::Parts::update_standing() {
  const auto& reason = epochs.needs_resync();
  const bool is_newcomer = identity.id().value == 0 || identity.id().is_of_copy || reason == ResyncReason::copied ||
                           reason == ResyncReason::restored;
  identity.set_standing(is_newcomer ? membership.standing_of_newcomer() : Standing::member);
}

void Core::Parts::announce() {
  update_standing();
  if (fields_of(profile()) == fields_of(announced)) return;
  // A peer was accepted while this node had no id.
  for (const NodeIx peer : cluster.contacts()) {
    if (identity.is_foreign(membership.peer(peer).profile)) membership.refuse(peer);
  }
  set_peers();
}

void Core::Parts::set_peers() {
  announced = profile();
  SetPeers peers{{}, cluster.list_hash(), announced};
  for (const NodeIx peer : cluster.contacts())
    peers.nodes.push_back(cluster.id(peer));
  turn.emit(std::move(peers));
}

std::string Core::Parts::why_unlisted() const {
  std::string reason = list_change.refusal();
  if (!reason.empty()) return reason;
  if (removal.is_removed()) return "removed: the node is not in the cluster file of " + *removal.senders().begin();
  if (2 * membership.foreign_peers() > cluster.contacts().size() + 1)
    return "other cluster: the node's store belongs to another cluster than those of its peers";
  if (membership.is_misplaced(core::kOneWayMs))
    return "unreachable: the other nodes do not find this process at the node's mesh address";
  return {};
}

}  // namespace inkmesh
