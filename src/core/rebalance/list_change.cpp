#include "core/rebalance/list_change.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "core/cluster/timing.h"

namespace inkmesh::core {

// ---- notes ----------------------------------------------------------------------------------------------------------

/// `hash stage expects_us`. Once all have moved, the hash is that of the list in force.
void ListChange::tell(NodeIx peer) {
  if (!has_told_ || !membership_.reachable(peer)) return;
  const Layout* const next = cluster_.next();
  const std::uint64_t hash = next != nullptr ? next->hash() : stage_ == Stage::taken ? cluster_.list_hash() : 0;
  notes_.send(peer, NodeNotes::kList,
              std::to_string(hash) + ' ' + std::to_string(static_cast<int>(stage_)) +
                  (cluster_.layout().has(peer) ? " 0" : " 1"));
}

void ListChange::tell_all() {
  told_ms_ = turn_.ms();
  for (const NodeIx peer : cluster_.contacts())
    tell(peer);
}

void ListChange::on_note(NodeIx peer, const std::string& text) {
  std::istringstream words(text);
  Peer told;
  unsigned stage = 0;
  if (!(words >> told.hash >> stage >> told.expects_us) || stage > static_cast<unsigned>(Stage::taken)) return;
  told.stage = static_cast<Stage>(stage);
  // Until the peer's Hello has the new hash: see joins().
  told.expects_us = told.expects_us || (peers_[peer].expects_us && told.hash == peers_[peer].hash);
  peers_[peer] = told;
}

void ListChange::on_new_process(NodeIx peer) {
  peers_[peer] = {};
  if (cluster_.moving_to() != nullptr && cluster_.next()->has(peer)) move_.begin();
}

// ---- stages ---------------------------------------------------------------------------------------------------------

void ListChange::on_next_list() {
  move_.end();
  sums_ = {};
  has_sums_ = false;
  stage_ = Stage::waiting;
  follow_since_ms_ = 0;
  is_dropped_ = false;
  has_told_ = true;
  tell_all();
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
  sums_ = logs_.index().ask<RangesSummed>(
      SumRanges{next.list(), next.hash(), cluster_.list_hash(), cluster_.id(cluster_.self()), {}, {}});
  return false;
}

/// Follows a peer that has the next list in force. Its note may come after its Hello.
ListChange::Step ListChange::follow() {
  bool is_in_force = false;
  for (const NodeIx peer : cluster_.peers()) {
    if (has_reached(peer, Stage::taken)) return Step::take;
    is_in_force = is_in_force || membership_.has_next_list(peer);
  }
  if (!is_in_force || follow_since_ms_ == 0) follow_since_ms_ = is_in_force ? turn_.ms() : 0;
  return is_in_force && turn_.ms() >= follow_since_ms_ + kFollowListMs ? Step::take_and_resync : Step::none;
}

/// The nodes without which the change does not get past that stage.
std::vector<NodeIx> ListChange::behind(Stage stage) const {
  const Layout& next = *cluster_.next();
  const auto is_gone = [&](NodeIx peer) {
    return !next.has(peer) && !membership_.up(peer) && !has_reached(peer, Stage::moved);
  };
  const bool can_do_without = !membership_.could_acknowledge(is_gone);
  std::vector<NodeIx> nodes;
  for (const NodeIx peer : cluster_.contacts()) {
    bool is_there = has_reached(peer, stage);
    if (!cluster_.layout().has(peer)) is_there = membership_.has_next_list(peer);
    if (next.has(peer) && !membership_.reachable(peer)) is_there = false;
    if (is_gone(peer)) is_there = can_do_without;
    if (!is_there) nodes.push_back(peer);
  }
  return nodes;
}

void ListChange::on_step(Step step) {
  if (step == Step::begin_move) return move_.begin();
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
    if (!peers_[peer].expects_us) continue;
    if (membership_.same_list(peer)) return false;
    is_expected = true;
  }
  return is_expected;
}

std::string ListChange::refusal() const {
  const bool leaves = cluster_.moving_to() != nullptr && cluster_.leaves();
  if (leaves || is_dropped_ || cluster_.has_left()) return "leaving: the node is not in the cluster file any more";
  return joins() ? "joining: the node gets its strokes from the others first" : "";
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
  return status;
}

}  // namespace inkmesh::core
