#include "core/rebalance/list_change.h"

#include <algorithm>
#include <utility>

#include "base/invariant.h"
#include "core/cluster/timing.h"
#include "model/led_change.h"

namespace inkmesh::core {

ListChange::ListChange(const Basics& basics, DurableState& state, LostNodes& lost, Replication& replication,
                       HistoryHandoff& history, const PendingAcks& acks, AntiEntropy& anti_entropy)
    : Basics(basics),
      state_(state),
      lost_(lost),
      acks_(acks),
      move_(basics, replication, history, anti_entropy),
      has_agreed_list_(state->agreed_list == cluster_.list_hash()),
      has_peer_strokes_(state->acknowledged_under == cluster_.list_hash()) {}

// ---- messages -------------------------------------------------------------------------------------------------------

void ListChange::tell(NodeIx peer) {
  const bool has_led = state_->agreed_list == mark_of_led_change(cluster_.list_hash());
  if ((!has_told_ && !has_led) || !membership_.reachable(peer)) return;
  const Stage stage = has_led ? Stage::taken : stage_;
  const Layout* const next = cluster_.next();
  const std::uint64_t hash = next != nullptr ? next->hash() : stage == Stage::taken ? cluster_.list_hash() : 0;
  links_.send(peer, ListProgress{hash, stage, !cluster_.layout().has(peer)});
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
  const ListRules now = rules();
  std::vector<NodeIx> nodes;
  for (const NodeId& id : ids) {
    const auto node = cluster_.find(id);
    if (node && *node != cluster_.self() && now.is_gone(*node)) nodes.push_back(*node);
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
  if (state_->has_met_nobody()) state_.edit().is_list_used = true;
  // Peers may put the agreed list in force at any moment.
  const std::uint64_t agreed = std::exchange(state_.edit().agreed_list, 0);
  return cluster_.next() != nullptr && cluster_.next()->hash() == agreed ? Step::begin_move : Step::none;
}

ListChange::Step ListChange::tick(bool has_clients) {
  if (cluster_.next() == nullptr || cluster_.has_left()) return Step::none;
  if (turn_.ms() >= told_ms_ + kHeartbeatMs) tell_all();
  // The list of a node that joins is in force nowhere else, so it has nothing to move.
  if (joins() && !cluster_.leaves()) return Step::take_and_resync;
  const ListRules now = rules();
  if (const Step step = follow(now.elsewhere()); step != Step::none) {
    // A node that has not handed over its strokes keeps calling. So the others call no history complete.
    is_dropped_ = cluster_.leaves() && stage_ != Stage::moved;
    return is_dropped_ ? Step::none : step;
  }
  if (is_dropped_) return Step::none;
  if (cluster_.moving_to() == nullptr) return now.behind(Stage::waiting).empty() ? Step::begin_move : Step::none;
  const std::vector<NodeIx>& peers = cluster_.peers();
  if (std::any_of(peers.begin(), peers.end(), [&now](NodeIx peer) { return now.is_gone(peer); })) move_.fill_holes();
  const bool is_prepared = prepare_sums();
  const std::vector<NodeIx> awaited = now.behind(Stage::moved);
  // A peer may not hear a leaving node that this one hears. So a node that stays has not moved before those that leave have.
  const bool others_leave =
      std::any_of(awaited.begin(), awaited.end(), [this](NodeIx peer) { return !cluster_.next()->has(peer); });
  const bool is_moved = is_prepared && move_.is_done() && !(cluster_.leaves() ? has_clients : others_leave);
  const Stage stage = is_moved ? Stage::moved : Stage::waiting;
  if (std::exchange(stage_, stage) != stage) tell_all();
  return is_moved && !cluster_.leaves() && awaited.empty() && !now.lets_peer_lead() ? Step::take : Step::none;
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

ListRules ListChange::rules() const {
  ByPeer<ContactFacts> contacts;
  for (const NodeIx contact : cluster_.contacts())
    contacts[contact] = facts_of(contact);
  return {cluster_, stage_, state_.may_lack_strokes(), std::move(contacts)};
}

ContactFacts ListChange::facts_of(NodeIx contact) const {
  const Membership::Process& known = membership_.process(contact);
  ContactFacts facts;
  if (membership_.up(contact)) facts.link = ContactFacts::Link::unlinked;
  if (membership_.reachable(contact)) facts.link = ContactFacts::Link::reachable;
  if (membership_.same_list(contact)) facts.in_force = ContactFacts::List::ours;
  if (membership_.has_next_list(contact)) facts.in_force = ContactFacts::List::next;
  if (!membership_.needs_resync(contact)) facts.store = ContactFacts::Store::intact;
  if (membership_.may_lack_strokes(contact)) facts.store = ContactFacts::Store::gone_back;
  if (peers_[contact].list_hash == cluster_.next()->hash()) facts.stage = peers_[contact].stage;
  facts.was_heard = membership_.was_heard(contact);
  facts.is_given_up = lost_.has(contact);
  facts.has_agreed_list = known.profile && known.profile->has_agreed_list;
  facts.is_removed = known.profile && known.profile->is_removed;
  facts.says_we_join = peers_[contact].receiver_joins;
  return facts;
}

/// A peer's ListProgress may come after its Hello. So the node waits a moment before it settles for a resync.
ListChange::Step ListChange::follow(ListRules::Elsewhere elsewhere) {
  if (elsewhere == ListRules::Elsewhere::finished) return Step::take;
  if (elsewhere == ListRules::Elsewhere::pending) {
    follow_since_ms_ = 0;
    return Step::none;
  }
  if (follow_since_ms_ == 0) follow_since_ms_ = turn_.ms();
  return turn_.ms() >= follow_since_ms_ + kFollowListMs ? Step::take_and_resync : Step::none;
}

void ListChange::on_step(Step step, bool was_joining) {
  if (step == Step::begin_move) {
    require(cluster_.moving_to() != nullptr, "a move has a list to move to");
    state_.edit().agreed_list = cluster_.next()->hash();
    return move_.begin();
  }
  // A node that joins takes a corrected file by itself.
  has_agreed_list_ = !was_joining;
  state_.edit().agreed_list = has_agreed_list_ ? cluster_.list_hash() : 0;
  if (step == Step::take && state_.may_lack_strokes())
    state_.edit().agreed_list = mark_of_led_change(cluster_.list_hash());
  end();
  stage_ = step == Step::take ? Stage::taken : Stage::waiting;
}

void ListChange::on_left() {
  require(stage_ == Stage::moved, "a node leaves only after the next homes have confirmed its strokes");
  end();
}

void ListChange::end() {
  move_.end();
  follow_since_ms_ = 0;
}

void ListChange::forget(NodeIx peer) {
  if (peers_[peer].stage == Stage::moved) left_.insert(make_origin(cluster_.id(peer), membership_.process(peer).epoch));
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
  const ListRules now = rules();
  std::vector<NodeIx> awaited;
  if (cluster_.has_left() || is_dropped_) {
    status.stage = is_dropped_ ? Shown::dropped : Shown::left;
  } else if (cluster_.moving_to() == nullptr) {
    status.stage = Shown::waiting;
    awaited = now.behind(Stage::waiting);
  } else {
    status.stage = move_.is_done() ? Shown::moved : Shown::moving;
    status.percent = move_.percent();
    awaited = move_.is_done() ? now.behind(Stage::moved) : move_.waits_for();
  }
  for (const NodeIx peer : awaited)
    status.waits_for.push_back(cluster_.id(peer));
  if (status.has_left()) return status;
  for (const NodeIx peer : now.skipped())
    status.skipped.push_back(cluster_.id(peer));
  std::vector<NodeIx> missing;
  for (const NodeIx peer : cluster_.peers()) {
    if (!now.is_gone(peer) || lost_.has(peer)) continue;
    missing.push_back(peer);
    status.missing.push_back(cluster_.id(peer));
  }
  if (!missing.empty()) status.at_risk_percent = lost_.percent_without_home(missing);
  return status;
}

void ListChange::check_invariants() const {
  const Layout* const next = cluster_.next();
  const Layout* const moving_to = cluster_.moving_to();
  if (cluster_.has_left()) {
    require(cluster_.leaves() && cluster_.contacts().empty(), "a node that has left talks to nobody");
    require(!state_->list && !state_->removed_by().empty(), "a node that has left still knows that after a restart");
    return;
  }
  require(state_->list && state_->list->nodes == cluster_.layout().list()->nodes,
          "a restart finds the node list that is in force");
  require(next == nullptr || next->hash() != cluster_.list_hash(), "the next node list differs from the one in force");
  require(moving_to == nullptr || state_->agreed_list == moving_to->hash(),
          "a restart continues a move, because peers may finish it at any moment");
  require(moving_to != nullptr || !move_.is_running(), "strokes move only after all nodes have the next list");
  require(moving_to != nullptr || stage_ != Stage::moved, "a node reports as moved only a move that has begun");
  require(next == nullptr || stage_ != Stage::taken, "a node reports as taken only the list in force");
  require(next != nullptr || follow_since_ms_ == 0, "a node follows its peers only to the list in its own file");
  require(!is_dropped_ || cluster_.leaves(), "only a node that leaves can be dropped");
}

}  // namespace inkmesh::core
