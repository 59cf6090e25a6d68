// Takes the steps of a change of the node list (list_change.h) to the parts that they concern.
#include <vector>

#include "core/parts.h"

namespace inkmesh {

using core::NodeIx;
using ListStep = core::ListChange::Step;

core::ListPosition Core::Parts::list_position() const {
  return {list_change.joins(), list_change.leaves(), list_change.has_agreed_list(), list_change.has_acknowledged()};
}

bool Core::Parts::has_handed_off(const Hello& hello) const {
  return list_change.has_left(hello);
}

void Core::Parts::on(const ListChanged& event) {
  identity.set_addresses(event.addresses);
  state.note_entries(event.entries);
  const std::vector<NodeIx> contacts = cluster.contacts();
  if (!cluster.set_next(event.list)) return;
  turn.log(Severity::info,
           cluster.next() == nullptr
               ? "the node list stays as it was"
               : "the node list changes once all nodes have the new one: inkmesh status shows the progress");
  logs.follow_lists();
  update_contacts(contacts);
  if (list_change.on_next_list() == ListStep::begin_move) begin_move();
  // A publish may have waited for a quorum of the next list.
  acks.check_all();
}

void Core::Parts::advance_list_change() {
  // A node that has just started would take running nodes for dead ones.
  if (membership.missing() > 0 && turn.ms() < started_ms + core::kDownMs) return;
  const ListStep step = list_change.tick(admission.has_clients());
  if (step == ListStep::begin_move) {
    begin_move();
  } else if (step != ListStep::none) {
    cluster.leaves() ? leave_list() : take_list(step);
  }
}

void Core::Parts::begin_move() {
  turn.log(Severity::info, "all nodes have the new node list: strokes move to their new homes");
  cluster.begin_move();
  logs.follow_lists();
  list_change.on_step(ListStep::begin_move);
  // Publishes that wait need copies at the next homes now.
  for (const auto& [key, log] : logs.channels()) {
    if (!log->acks_listed) continue;
    for (auto& [origin, origin_log] : log->origins) {
      if (!origin_log.pending_acks.empty()) replication.offer_now(*log, origin_log);
    }
  }
}

void Core::Parts::take_list(ListStep step) {
  const std::vector<NodeIx> contacts = cluster.contacts();
  const bool has_moved = list_change.has_moved();
  const bool was_joining = list_change.joins();
  const bool was_complete = !state.needs_resync();
  cluster.take_next();
  logs.follow_lists();
  state.note_list();
  search.on_list(has_moved);
  extra_copies.on_list();
  list_change.on_step(step, was_joining);
  update_contacts(contacts);
  if (step == ListStep::take && was_complete) {
    turn.log(Severity::info, "the new node list is in force");
    state.note_complete();
  } else {
    turn.log(Severity::warning, "the new node list is in force, and strokes may not be at their homes: resyncing");
    anti_entropy.require_resync(ResyncReason::other_list);
  }
  // The comparisons and handovers so far hold for the old list.
  for (const NodeIx peer : cluster.peers()) {
    if (!has_moved) replication.begin_search(peer);
    membership.begin_session(peer);
    check_session(peer);
  }
  // The Hellos have the new hash: nodes that join or leave learn of it, too.
  for (const NodeIx peer : contacts)
    hellos.answer(peer, cluster.is_contact(peer) ? membership.process(peer).epoch : Epoch());
  acks.check_all();
}

void Core::Parts::leave_list() {
  const std::vector<NodeIx> contacts = cluster.contacts();
  cluster.leave();
  state.note_list();
  logs.follow_lists();
  list_change.on_left();
  update_contacts(contacts);
  turn.log(Severity::info, "this node has handed off its strokes and left the cluster: it may be switched off");
}

/// `before`: the contacts until now.
void Core::Parts::update_contacts(const std::vector<NodeIx>& before) {
  for (const NodeIx peer : before) {
    if (cluster.is_contact(peer)) continue;
    if (!cluster.has_left()) lost_nodes.note_left(cluster.id(peer));
    list_change.forget(peer);
    membership.forget(peer);
    sessions[peer] = membership.session(peer);
    interest.forget(peer);
    in_flight.count_again(peer);
    replication.forget(peer);
    search.forget(peer);
    anti_entropy.forget(peer);
    peer_sender.forget(peer);
    pull_server.forget(peer);
  }
  for (const NodeIx peer : cluster.contacts()) {
    if (settings.state.has_met(cluster.id(peer))) membership.note_heard_before(peer);
  }
  hellos.set_peers();
}

}  // namespace inkmesh
