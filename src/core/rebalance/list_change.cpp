#include "core/rebalance/list_change.h"

#include <algorithm>
#include <utility>

#include "core/cluster/timing.h"

namespace inkmesh::core {

ListChange::ListChange(const Basics& basics, DurableState& state, LostNodes& lost, Replication& replication,
                       const PendingAcks& acks, AntiEntropy& anti_entropy)
    : Basics(basics),
      state_(state),
      lost_(lost),
      acks_(acks),
      move_(basics, replication, anti_entropy),
      has_agreed_list_(state->agreed_list == cluster_.list_hash()),
      has_peer_strokes_(state->acknowledged_under == cluster_.list_hash()) {}

// ---- messages -------------------------------------------------------------------------------------------------------

void ListChange::tell(NodeIx peer) {
  if (!has_told_ || !membership_.reachable(peer)) return;
  const Layout* const next = cluster_.next();
  const std::uint64_t hash = next != nullptr ? next->hash() : stage_ == Stage::taken ? cluster_.list_hash() : 0;
  links_.send(peer, ListProgress{hash, stage_, !cluster_.layout().has(peer)});
  if (next == nullptr) return;
  std::vector<NodeId> lost = lost_.listed();
  if (!lost.empty()) links_.send(peer, NodesGivenUp{hash, std::move(lost)});
}

void ListChange::tell_all() {
  told_ms_ = turn_.ms();
  for (const NodeIx peer : cluster_.contacts())
    tell(peer);
}

void ListChange::on_progress(NodeIx peer, ListProgress progress) {
  // Until the peer's Hello has the new hash: see joins().
  if (peers_[peer].receiver_joins && progress.list_hash == peers_[peer].list_hash) progress.receiver_joins = true;
  peers_[peer] = progress;
  if (joins() && has_acknowledged()) links_.send(peer, Uncounted{});
}

void ListChange::note_strokes(bool has_own) {
  if ((has_own || has_peer_strokes_) && state_.needs_resync() && state_->acknowledged_under != cluster_.list_hash())
    state_.edit().acknowledged_under = cluster_.list_hash();
}

void ListChange::give_up(const std::vector<NodeId>& ids) {
  if (cluster_.next() == nullptr) return;
  std::vector<NodeIx> nodes;
  for (const NodeId& id : ids) {
    const auto node = cluster_.find(id);
    if (node && *node != cluster_.self() && is_gone(*node)) nodes.push_back(*node);
  }
  lost_.give_up(nodes);
}

void ListChange::on_given_up(const NodesGivenUp& message) {
  if (cluster_.next() != nullptr && cluster_.next()->hash() == message.list_hash) give_up(message.nodes);
}

void ListChange::on_new_process(NodeIx peer) {
  peers_[peer] = {};
  if (cluster_.moving_to() != nullptr && cluster_.next()->has(peer)) move_.begin();
}

// ---- stages ---------------------------------------------------------------------------------------------------------

ListChange::Step ListChange::on_next_list() {
  move_.end();
  sums_ = {};
  has_sums_ = false;
  stage_ = Stage::waiting;
  follow_since_ms_ = 0;
  is_dropped_ = false;
  has_told_ = true;
  tell_all();
  if (state_->has_met_nobody()) state_.edit().was_reloaded = true;
  // Peers may put the agreed list in force at any moment.
  const std::uint64_t agreed = std::exchange(state_.edit().agreed_list, 0);
  return cluster_.next() != nullptr && cluster_.next()->hash() == agreed ? Step::begin_move : Step::none;
}

ListChange::Step ListChange::tick(bool has_clients) {
  if (cluster_.next() == nullptr || cluster_.has_left()) return Step::none;
  if (turn_.ms() >= told_ms_ + kHeartbeatMs) tell_all();
  // The list of a node that joins is in force nowhere else, so it has nothing to move.
  if (joins() && !cluster_.leaves()) return Step::take_and_resync;
  if (const Step step = follow(); step != Step::none) {
    // A node that has not handed over its strokes keeps calling. So the others call no history complete.
    is_dropped_ = cluster_.leaves() && stage_ != Stage::moved;
    return is_dropped_ ? Step::none : step;
  }
  if (is_dropped_) return Step::none;
  if (cluster_.moving_to() == nullptr) return behind(Stage::waiting).empty() ? Step::begin_move : Step::none;
  const bool is_prepared = prepare_sums();
  const std::vector<NodeIx> awaited = behind(Stage::moved);
  // A peer may not hear a leaving node that this one hears. So a node that stays has not moved before those that leave have.
  const bool others_leave =
      std::any_of(awaited.begin(), awaited.end(), [this](NodeIx peer) { return !cluster_.next()->has(peer); });
  const bool is_moved = is_prepared && move_.is_done() && !(stays(cluster_.self()) ? others_leave : has_clients);
  const Stage stage = is_moved ? Stage::moved : Stage::waiting;
  if (std::exchange(stage_, stage) != stage) tell_all();
  return is_moved && stays(cluster_.self()) && awaited.empty() ? Step::take : Step::none;
}

/// Has the store compute what anti-entropy needs with the next list, so that no history is incomplete for long. True: it has.
bool ListChange::prepare_sums() {
  if (const std::optional<RangesSummed> answer = sums_.take()) has_sums_ = answer->is_ready;
  if (has_sums_ || cluster_.leaves()) return true;
  if (sums_.is_open()) return false;
  const Layout& next = *cluster_.next();
  sums_ = store_.ask<RangesSummed>(
      SumRanges{next.list(), next.hash(), cluster_.list_hash(), cluster_.id(cluster_.self()), {}, {}});
  return false;
}

/// True if no acknowledged stroke can be only at the peers with `is_dropped(peer)`, or if these were given up.
template <typename IsDropped>
bool ListChange::can_do_without(const IsDropped& is_dropped) const {
  bool is_needed = false;
  bool has_run = false;
  for (const NodeIx peer : cluster_.peers()) {
    if (!is_dropped(peer) || lost_.has(peer)) continue;
    is_needed = true;
    has_run = has_run || membership_.peer(peer).was_heard;
  }
  // The other copies may have been on disks that were replaced since. A peer that is out of reach cannot vouch for its disk.
  const auto may_lack = [&](NodeIx peer) {
    const bool is_doubtful = membership_.needs_resync(peer) || (stays(peer) && !membership_.reachable(peer));
    return is_dropped(peer) || (has_run && is_doubtful);
  };
  return !is_needed || !membership_.could_acknowledge(may_lack, has_run && state_.may_lack_strokes());
}

/// The peer has the next list in force. It may only have read it from its file, after it has lost its disk, or have it from a backup.
bool ListChange::may_follow(NodeIx peer) const {
  const Membership::Peer& known = membership_.peer(peer);
  const bool is_agreed = !membership_.needs_resync(peer) ||
                         (known.profile && known.profile->has_agreed_list && !known.profile->may_lack_strokes);
  // One copy is lost already. Dropping a node that runs would throw away another.
  const bool can_hand_off = std::any_of(cluster_.peers().begin(), cluster_.peers().end(),
                                        [this](NodeIx node) { return still_holds(node) && membership_.up(node); });
  return is_agreed || cluster_.leaves() ||
         (!can_hand_off && can_do_without([this](NodeIx node) { return still_holds(node); }));
}

/// A store that has gone back may have a list from before earlier changes. That shows when no intact node has this list in force, and one
/// that stays has the same file. The node then starts over from its file, as with an empty disk, and may_follow() protects the others.
bool ListChange::has_outdated_list() const {
  if (!state_.may_lack_strokes()) return false;
  bool is_contradicted = false;
  for (const NodeIx node : cluster_.contacts()) {
    const std::optional<Profile>& profile = membership_.peer(node).profile;
    if (!membership_.up(node) || membership_.needs_resync(node) || !profile || profile->is_removed) continue;
    if (membership_.same_list(node)) return false;
    const bool has_same_file = membership_.has_next_list(node) || has_reached(node, Stage::waiting);
    is_contradicted = is_contradicted || (has_same_file && cluster_.next()->has(node));
  }
  return is_contradicted;
}

/// Follows a peer that has the next list in force. Its ListProgress may come after its Hello.
ListChange::Step ListChange::follow() {
  bool is_in_force = has_outdated_list();
  for (const NodeIx peer : cluster_.peers()) {
    if (has_reached(peer, Stage::taken)) return Step::take;
    // The peers send no more ListProgress to a node that has left.
    if (cluster_.leaves() && stage_ == Stage::moved && membership_.has_next_list(peer)) return Step::take;
    is_in_force = is_in_force || (membership_.has_next_list(peer) && may_follow(peer));
  }
  // A node has returned to a cluster with none of its former peers. Each side takes the other for the one that joins.
  const auto waits_for_us = [this](NodeIx node) {
    return !cluster_.layout().has(node) && peers_[node].receiver_joins && has_reached(node, Stage::waiting);
  };
  if (!cluster_.leaves() && std::any_of(cluster_.contacts().begin(), cluster_.contacts().end(), waits_for_us))
    is_in_force = is_in_force || can_do_without([this](NodeIx node) { return still_holds(node); });
  if (!is_in_force || follow_since_ms_ == 0) follow_since_ms_ = is_in_force ? turn_.ms() : 0;
  return is_in_force && turn_.ms() >= follow_since_ms_ + kFollowListMs ? Step::take_and_resync : Step::none;
}

/// The nodes without which the change does not get past that stage.
std::vector<NodeIx> ListChange::behind(Stage stage) const {
  const Layout& next = *cluster_.next();
  const bool can_go_on = can_do_without([this](NodeIx peer) { return is_gone(peer); });
  std::vector<NodeIx> nodes;
  for (const NodeIx peer : cluster_.contacts()) {
    bool is_there = has_reached(peer, stage);
    if (!cluster_.layout().has(peer)) is_there = membership_.has_next_list(peer);
    if (next.has(peer) && !membership_.reachable(peer)) is_there = false;
    if (is_gone(peer)) is_there = can_go_on || lost_.has(peer);
    if (!is_there) nodes.push_back(peer);
  }
  return nodes;
}

void ListChange::on_step(Step step, bool was_joining) {
  if (step == Step::begin_move) {
    state_.edit().agreed_list = cluster_.next()->hash();
    return move_.begin();
  }
  // A node that joins takes a corrected file by itself.
  has_agreed_list_ = !was_joining;
  state_.edit().agreed_list = has_agreed_list_ ? cluster_.list_hash() : 0;
  end();
  stage_ = step == Step::take ? Stage::taken : Stage::waiting;
}

void ListChange::end() {
  move_.end();
  follow_since_ms_ = 0;
}

void ListChange::forget(NodeIx peer) {
  if (peers_[peer].stage == Stage::moved) left_.insert(make_origin(cluster_.id(peer), membership_.peer(peer).epoch));
  peers_[peer] = {};
}

// ---- what follows from them -----------------------------------------------------------------------------------------

bool ListChange::joins() const {
  bool is_expected = false;
  for (const NodeIx peer : cluster_.peers()) {
    if (!peers_[peer].receiver_joins) continue;
    if (membership_.same_list(peer)) return false;
    // A peer whose store has gone back may have forgotten that this node has joined long ago.
    const bool knows_less = membership_.may_lack_strokes(peer) && !state_.may_lack_strokes();
    is_expected = is_expected || !knows_less;
  }
  return is_expected;
}

ListChangeStatus ListChange::status() const {
  using Shown = ListChangeStatus::Stage;
  ListChangeStatus status;
  if (cluster_.next() == nullptr) {
    if (joins()) status.stage = Shown::joining;
    return status;
  }
  status.leaves = cluster_.leaves();
  std::vector<NodeIx> awaited;
  if (cluster_.has_left() || is_dropped_) {
    status.stage = is_dropped_ ? Shown::dropped : Shown::left;
  } else if (cluster_.moving_to() == nullptr) {
    status.stage = Shown::waiting;
    awaited = behind(Stage::waiting);
  } else {
    status.stage = move_.is_done() ? Shown::moved : Shown::moving;
    status.percent = move_.percent();
    awaited = move_.is_done() ? behind(Stage::moved) : move_.waits_for();
  }
  for (const NodeIx peer : awaited)
    status.waits_for.push_back(cluster_.id(peer));
  if (status.has_left()) return status;
  std::vector<NodeIx> missing;
  for (const NodeIx peer : cluster_.peers()) {
    if (membership_.has_next_list(peer) && !may_follow(peer)) status.skipped.push_back(cluster_.id(peer));
    if (!is_gone(peer) || lost_.has(peer)) continue;
    missing.push_back(peer);
    status.missing.push_back(cluster_.id(peer));
  }
  if (!missing.empty()) status.at_risk_percent = lost_.percent_without_home(missing);
  return status;
}

}  // namespace inkmesh::core
