#include "core/rebalance/list_rules.h"

#include <algorithm>

namespace inkmesh::core {

ListRules::Elsewhere ListRules::elsewhere() const {
  const std::vector<NodeIx>& peers = cluster_.peers();
  const auto has_finished = [this](NodeIx peer) {
    // The peers send no more ListProgress to a node that has left.
    return has_reached(peer, Stage::taken) || (cluster_.leaves() && stage_ == Stage::moved && has_next_list(peer));
  };
  if (std::any_of(peers.begin(), peers.end(), has_finished)) return Elsewhere::finished;
  const auto leads = [this](NodeIx peer) { return has_next_list(peer) && may_follow(peer); };
  const bool is_in_force = std::any_of(peers.begin(), peers.end(), leads) || has_outdated_list() ||
                           (is_awaited_as_joiner() && can_do_without(Dropped::all));
  return is_in_force ? Elsewhere::in_force : Elsewhere::pending;
}

std::vector<NodeIx> ListRules::behind(Stage stage) const {
  const bool can_continue = can_do_without(Dropped::those_down);
  const auto is_there = [&](NodeIx node) {
    if (is_gone(node)) return can_continue || contacts_[node].is_given_up;
    if (cluster_.next()->has(node) && contacts_[node].link != ContactFacts::Link::reachable) return false;
    // A node that joins knows no other list, and has nothing to move.
    return cluster_.layout().has(node) ? has_reached(node, stage) : has_next_list(node);
  };
  std::vector<NodeIx> nodes;
  for (const NodeIx node : cluster_.contacts()) {
    if (!is_there(node)) nodes.push_back(node);
  }
  return nodes;
}

std::vector<NodeIx> ListRules::skipped() const {
  std::vector<NodeIx> nodes;
  for (const NodeIx peer : cluster_.peers()) {
    if (has_next_list(peer) && !may_follow(peer)) nodes.push_back(peer);
  }
  return nodes;
}

bool ListRules::lets_peer_lead() const {
  const auto can_lead = [this](NodeIx peer) {
    return stays(peer) && contacts_[peer].store == ContactFacts::Store::intact;
  };
  return has_gone_back_ && std::any_of(cluster_.peers().begin(), cluster_.peers().end(), can_lead);
}

/// True if no acknowledged stroke can be only at the dropped nodes, or if these were given up.
bool ListRules::can_do_without(Dropped dropped) const {
  const auto is_dropped = [&](NodeIx node) { return dropped == Dropped::all ? still_holds(node) : is_gone(node); };
  bool is_needed = false;
  bool has_run = false;
  for (const NodeIx peer : cluster_.peers()) {
    if (!is_dropped(peer) || contacts_[peer].is_given_up) continue;
    is_needed = true;
    has_run = has_run || contacts_[peer].was_heard;
  }
  // The other copies may have been on disks that were replaced since. A peer that is out of reach cannot vouch for its disk.
  const auto may_lack = [&](NodeIx node) {
    const ContactFacts& facts = contacts_[node];
    const bool is_doubtful =
        facts.store != ContactFacts::Store::intact || (stays(node) && facts.link != ContactFacts::Link::reachable);
    return is_dropped(node) || (has_run && is_doubtful);
  };
  const auto may_have_joined = [this](NodeIx node) { return cluster_.may_have_joined(contacts_[node].was_heard); };
  return !is_needed || !cluster_.could_acknowledge(may_lack, may_have_joined, has_run && has_gone_back_);
}

/// The peer has the next list in force. It may only have read it from its file, after it has lost its disk, or have it from a backup.
bool ListRules::may_follow(NodeIx peer) const {
  const ContactFacts& facts = contacts_[peer];
  const bool is_agreed = facts.store == ContactFacts::Store::intact ||
                         (facts.has_agreed_list && facts.store != ContactFacts::Store::gone_back);
  if (is_agreed || cluster_.leaves()) return true;
  // One copy is lost already. Dropping a node that runs would throw away another.
  const auto can_hand_off = [this](NodeIx node) { return still_holds(node) && !is_gone(node); };
  return std::none_of(cluster_.peers().begin(), cluster_.peers().end(), can_hand_off) && can_do_without(Dropped::all);
}

/// A store that has gone back may have a list from before earlier changes. That shows when no intact node has this list in force, and one
/// that stays has the same file. The node then starts over from its file, as with an empty disk, and may_follow() protects the others.
bool ListRules::has_outdated_list() const {
  if (!has_gone_back_) return false;
  bool is_contradicted = false;
  for (const NodeIx node : cluster_.contacts()) {
    const ContactFacts& facts = contacts_[node];
    if (facts.link == ContactFacts::Link::down || facts.store != ContactFacts::Store::intact || facts.is_removed)
      continue;
    if (facts.in_force == ContactFacts::List::ours) return false;
    const bool has_same_file = has_next_list(node) || facts.stage.has_value();
    is_contradicted = is_contradicted || (has_same_file && cluster_.next()->has(node));
  }
  return is_contradicted;
}

/// This node has returned to a cluster with none of its former peers. Each side takes the other for the one that joins.
bool ListRules::is_awaited_as_joiner() const {
  const auto waits_for_us = [this](NodeIx node) {
    return !cluster_.layout().has(node) && contacts_[node].says_we_join && contacts_[node].stage.has_value();
  };
  return !cluster_.leaves() && std::any_of(cluster_.contacts().begin(), cluster_.contacts().end(), waits_for_us);
}

}  // namespace inkmesh::core
