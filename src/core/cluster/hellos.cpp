#include "core/cluster/hellos.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/cluster/cluster_parts.h"
#include "core/cluster/strangers.h"
#include "model/mix.h"

namespace inkmesh::core {
namespace {

using RefusalReason = RefusedProcess::Reason;

constexpr std::uint64_t kClusterIdStream = 4;

/// Those that are the same for all peers.
auto fields_of(const Profile& profile) {
  const auto& [capabilities, cluster, has_agreed_list, is_removed, has_uncounted, may_lack_strokes, standing, addresses,
               witnessed] = profile;
  const auto& [value, parent, is_of_copy] = cluster;
  return std::tuple(capabilities, value, parent, is_of_copy, has_agreed_list, is_removed, has_uncounted,
                    may_lack_strokes, standing, addresses);
}

}  // namespace

Hellos::Hellos(ClusterParts& parts, HelloContext& context)
    : settings_(parts.settings),
      turn_(parts.turn),
      cluster_(parts.cluster),
      state_(parts.state),
      identity_(parts.identity),
      refusals_(parts.refusals),
      membership_(parts.membership),
      witnesses_(parts.witnesses),
      lost_nodes_(parts.lost_nodes),
      context_(context),
      is_removed_(!state_->removed_by().empty()),
      is_unplaced_(state_.needs_resync() == ResyncReason::new_or_lost ||
                   state_.needs_resync() == ResyncReason::lost_epoch) {}

void Hellos::prepare() {
  update_standing();
  announced_ = profile();
}

void Hellos::start() {
  started_ms_ = turn_.ms();
  update_role();
  if (!lost_nodes_.former_keys().empty()) set_peers();
}

// ---- other processes ------------------------------------------------------------------------------------------------

std::optional<NodeIx> Hellos::on_answer(const Hello& hello) {
  if (hello.node == settings_.self) {
    on_own_address(hello);
    return std::nullopt;
  }
  const auto peer = cluster_.find(hello.node);
  if (!peer) return std::nullopt;
  membership_.note_answer(*peer, hello);
  if (identity_.is_foreign(hello.profile)) {
    refusals_.note(hello, {}, RefusalReason::other_cluster);
  } else if (hello.accepts == kRemovedNode) {
    if (identity_.has_authority(hello.profile) && cluster_.layout().has(*peer)) set_removed_by(hello.node, true);
  } else if (!membership_.is_peer(*peer, hello.epoch)) {
    refusals_.note(hello, {},
                   identity_.must_wait(hello.profile) ? RefusalReason::other_addresses : RefusalReason::does_not_call);
  }
  if (membership_.reachable(*peer)) set_removed_by(hello.node, false);
  after_hello(*peer, hello);
  return peer;
}

void Hellos::on_own_address(const Hello& hello) {
  if (hello.epoch == settings_.epoch || turn_.ms() > started_ms_ + kOwnAddressMs) return;
  turn_.emit(Halt{"another process already runs as " + hello.node + ", epoch " + hello.epoch +
                      ": it answers at the mesh address that the cluster file gives for this node. Stop one of the two",
                  true});
}

std::optional<NodeIx> Hellos::on_call(const PeerDialled& call) {
  const Hello& hello = call.hello;
  const auto peer = cluster_.find(hello.node);
  if (!peer) turn_.emit(SendHello{hello.node, answer_stranger(call)});
  if (!peer || call.has_former_key) return std::nullopt;
  if (*peer == cluster_.self()) {
    if (hello.epoch != settings_.epoch) {
      turn_.log_repeated(Severity::error, "another process tried to start",
                         "another process tried to start as " + hello.node + ", epoch " + hello.epoch +
                             (call.address.empty() ? "" : " at " + call.address));
    }
    turn_.emit(SendHello{hello.node, settings_.epoch});
    return std::nullopt;
  }
  membership_.note_call(*peer, call);
  const bool is_peer = membership_.is_peer(*peer, hello.epoch);
  const bool peer_answers = membership_.handshake(*peer).answers;
  if (identity_.is_foreign(hello.profile)) {
    refusals_.note(hello, call.address, RefusalReason::other_cluster);
  } else if (!is_peer && !peer_answers && !membership_.is_at_address(*peer, hello.epoch)) {
    refusals_.note(hello, call.address, RefusalReason::wrong_address);
  }
  after_hello(*peer, hello);
  // A restarted node must not take its ended process for a rival.
  answer(*peer, is_peer || peer_answers ? membership_.process(*peer).epoch : Epoch());
  return peer;
}

void Hellos::answer(NodeIx peer, const Epoch& accepts) {
  turn_.emit(SendHello{cluster_.id(peer), accepts, witnesses_.witnessed(peer)});
}

void Hellos::after_hello(NodeIx peer, const Hello& hello) {
  if (membership_.is_peer(peer, hello.epoch)) {
    refusals_.forget(hello);
    lost_nodes_.note_returned(peer, !hello.profile.may_lack_strokes);
    identity_.adopt(hello.profile.cluster);
    // The answer may have come before the call that has made the process a peer.
    const std::optional<Hello>& its_answer = membership_.handshake(peer).answer;
    if (membership_.is_at_address(peer, hello.epoch)) context_.on_witnessed(peer, its_answer->profile.witnessed);
    if (is_unplaced_) update_role();
  }
  announce();
}

/// The notice is stored, so it also holds when the node restarts and reaches nobody.
void Hellos::set_removed_by(const NodeId& peer, bool is_removed) {
  if (state_->node(peer).has_removed_us == is_removed) return;
  state_.edit(peer).has_removed_us = is_removed;
  update_role();
}

Epoch Hellos::answer_stranger(const PeerDialled& call) {
  const Hello& hello = call.hello;
  if (context_.has_handed_off(hello) || cluster_.has_left()) return {};
  if (identity_.is_foreign(hello.profile)) {
    refusals_.note(hello, call.address, RefusalReason::other_cluster);
    return {};
  }
  StrangerFacts facts;
  facts.is_resynced = !state_.needs_resync();
  facts.may_lack_strokes = state_.may_lack_strokes();
  facts.is_removed = is_removed_;
  facts.was_met = state_->has_met(hello.node);
  facts.has_left = state_->node(hello.node).has_left;
  facts.has_former_key = call.has_former_key;
  facts.knows_of_removal = hello.profile.is_removed;
  facts.has_uncounted = hello.profile.has_uncounted;
  const StrangerVerdict verdict = judge_stranger(facts);
  if (verdict.may_have_strokes) {
    membership_.note_stranger(hello.node);
  } else {
    refusals_.note(hello, call.address, RefusalReason::removed);
  }
  return verdict.is_removed ? kRemovedNode : "";
}

// ---- this node ------------------------------------------------------------------------------------------------------

void Hellos::found_cluster() {
  const bool is_first = cluster_.layout().nodes().front() == cluster_.self();
  if (!is_first || cluster_.next() != nullptr || !identity_.can_found_with(identity_.id())) return;
  const auto agrees = [this](NodeIx peer) {
    const std::optional<Profile>& theirs = membership_.process(peer).profile;
    return membership_.reachable(peer) && membership_.same_list(peer) && theirs &&
           identity_.can_found_with(theirs->cluster);
  };
  if (std::all_of(cluster_.peers().begin(), cluster_.peers().end(), agrees))
    identity_.found(mix(settings_.seed ^ kClusterIdStream) | 1U);
}

Profile Hellos::profile() const {
  const ListPosition position = context_.list_position();
  Profile profile;
  profile.cluster = identity_.id();
  profile.has_agreed_list = position.has_agreed_list;
  profile.is_removed = is_removed_;
  profile.has_uncounted = position.has_acknowledged && state_.needs_resync() == ResyncReason::new_or_lost;
  profile.may_lack_strokes = state_.may_lack_strokes();
  profile.standing = identity_.standing();
  profile.addresses = identity_.addresses();
  return profile;
}

void Hellos::update_standing() {
  const bool is_newcomer = identity_.id().value == 0 || identity_.id().is_of_copy || state_->is_copy();
  identity_.set_standing(is_newcomer ? membership_.standing_of_newcomer() : Standing::member);
}

void Hellos::announce() {
  update_standing();
  if (fields_of(profile()) == fields_of(announced_)) return;
  // A peer was accepted while this node had no id.
  for (const NodeIx peer : cluster_.contacts()) {
    const std::optional<Profile>& theirs = membership_.process(peer).profile;
    if (theirs && identity_.is_foreign(*theirs)) membership_.refuse(peer);
  }
  set_peers();
}

void Hellos::set_peers() {
  announced_ = profile();
  SetPeers peers{{}, cluster_.list_hash(), announced_, lost_nodes_.former_keys()};
  for (const NodeIx peer : cluster_.contacts())
    peers.nodes.push_back(cluster_.id(peer));
  turn_.emit(std::move(peers));
}

bool Hellos::is_list_confirmed() const {
  const auto agrees = [this](NodeIx peer) { return membership_.same_list(peer); };
  const auto is_member = [&](NodeIx peer) { return agrees(peer) && !membership_.may_lack_strokes(peer); };
  const std::vector<NodeIx>& peers = cluster_.peers();
  return std::any_of(peers.begin(), peers.end(), is_member) || std::all_of(peers.begin(), peers.end(), agrees);
}

void Hellos::update_role() {
  is_unplaced_ = is_unplaced_ && !is_list_confirmed();
  if (is_unplaced_) unplaced_ms_ = turn_.ms();
  const std::vector<NodeId> removed_by = state_->removed_by();
  is_removed_ = !removed_by.empty();
  RoleFacts facts;
  if (is_removed_) facts.removed_by = removed_by.front();
  facts.is_new = identity_.id().value == 0;
  facts.nodes = cluster_.contacts().size() + 1;
  const ListPosition position = context_.list_position();
  facts.leaves = position.leaves;
  facts.joins = position.joins;
  facts.is_unplaced = is_unplaced_;
  facts.is_misplaced = membership_.is_misplaced();
  if (membership_.rivals().superseded()) facts.superseded = membership_.rivals().why_superseded();
  facts.foreign = membership_.foreign_peers();
  for (const NodeIx peer : cluster_.peers()) {
    if (membership_.reachable(peer)) ++facts.reachable;
    if (const std::optional<KeyRefused::By> by = membership_.handshake(peer).key_refused)
      ++(*by == KeyRefused::By::peer ? facts.refusing_key : facts.with_other_key);
  }
  role_ = role_of(facts);
  context_.on_role(role_);
}

}  // namespace inkmesh::core
