// Takes the steps of a change of the node list (list_change.h) to the parts that they concern.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/parts.h"

namespace inkmesh {

using core::NodeIx;
using ListStep = core::ListChange::Step;

namespace {

/// The hash of the next list, from the begin of the move on. The next process goes on with it: peers may take that list at any moment.
constexpr const char* kMovingMark = "moving";
/// The hash of a list with which strokes may have been acknowledged here, before the store was complete.
constexpr const char* kOwnListMark = "acknowledged";

NodeList without_places(const NodeList& list) {
  return {list.nodes, list.replicas, list.ack};
}

bool was_complete_with(const NodeList& list, const CoreSettings& given) {
  const auto mark = given.meta.find(kCompleteMark);
  return mark != given.meta.end() && mark->second == std::to_string(core::ClusterMap(list, given.self).list_hash());
}

}  // namespace

std::vector<NodeId> added_nodes(const CoreSettings& settings) {
  std::vector<NodeId> added;
  NodeList before = settings;
  before.nodes.clear();
  std::set<std::string> zones;
  for (const NodeId& id : settings.nodes) {
    const bool is_known = id == settings.self || core::EpochHistory::has_met(settings.meta, id);
    (is_known ? before.nodes : added).push_back(id);
    if (is_known) zones.insert(settings.places.empty() ? std::string() : settings.places.at(id).zone);
  }
  if (before.ack > before.nodes.size() || before.ack_zones > zones.size()) return {};
  const bool is_only_change =
      was_complete_with(before, settings) || was_complete_with(without_places(before), settings);
  return is_only_change ? added : std::vector<NodeId>();
}

/// Earlier releases do not know machines. A store that was compared without them keeps its homes until all nodes can move their strokes.
NodeList Core::Parts::first_list(const CoreSettings& given) {
  const NodeList& listed = given;
  return was_complete_with(without_places(listed), given) ? without_places(listed) : listed;
}

void Core::Parts::begin_lists() {
  const auto mark = settings.meta.find(kMovingMark);
  if (mark != settings.meta.end()) moving_mark = mark->second;
  const auto own_list = settings.meta.find(kOwnListMark);
  has_own_list_mark = own_list != settings.meta.end() && own_list->second == std::to_string(cluster.list_hash());
  has_peer_strokes = has_own_list_mark;
  on(ListChanged{settings});  // see first_list()
}

/// Before the turn's strokes go to the store. The node may turn out to be one that joins: then its next process, too, must tell the others
/// of these strokes (NodeNotes::kUncounted).
void Core::Parts::note_own_list() {
  if (has_own_list_mark || !anti_entropy.needs_resync() || (!has_peer_strokes && publisher.accepted() == 0)) return;
  has_own_list_mark = true;
  turn.emit(MetaEntry{kOwnListMark, std::to_string(cluster.list_hash())});
}

void Core::Parts::on(const ListChanged& event) {
  const std::vector<NodeIx> contacts = cluster.contacts();
  if (!cluster.set_next(event.list)) return;
  turn.log(Severity::info,
           cluster.next() == nullptr
               ? "the node list stays as it was"
               : "the node list changes once all nodes have the new one: inkmesh status shows the progress");
  logs.follow_lists();
  update_contacts(contacts);
  list_change.on_next_list();
  const std::string moved_to = std::exchange(moving_mark, {});
  if (!moved_to.empty()) turn.emit(MetaEntry{kMovingMark, {}});
  if (cluster.next() != nullptr && moved_to == std::to_string(cluster.next()->hash())) begin_move();
  // A publish may have waited for a quorum of the next list.
  acks.check_all();
}

void Core::Parts::advance_list_change() {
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
  moving_mark = std::to_string(cluster.next()->hash());
  turn.emit(MetaEntry{kMovingMark, moving_mark});
  logs.follow_lists();
  list_change.on_step(ListStep::begin_move);
  // Publishes that wait need copies at the next homes now.
  for (const auto& [key, log] : logs.channels()) {
    if (log->acks_listed) replication.offer_now(*log);
  }
}

void Core::Parts::take_list(ListStep step) {
  const std::vector<NodeIx> contacts = cluster.contacts();
  const bool has_moved = list_change.has_moved();
  cluster.take_next();
  logs.follow_lists();
  search.on_list(has_moved);
  extra_copies.on_list();
  list_change.on_step(step);
  update_contacts(contacts);
  if (step == ListStep::take && !anti_entropy.needs_resync()) {
    turn.log(Severity::info, "the new node list is in force");
    epochs.note_complete();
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
    turn.emit(SendHello{cluster.id(peer), cluster.is_contact(peer) ? membership.peer(peer).epoch : Epoch()});
  acks.check_all();
}

void Core::Parts::leave_list() {
  const std::vector<NodeIx> contacts = cluster.contacts();
  cluster.leave();
  logs.follow_lists();
  list_change.end();
  update_contacts(contacts);
  turn.log(Severity::info, "this node has handed over its strokes and left the cluster: it may be switched off");
}

/// `before`: the contacts until now.
void Core::Parts::update_contacts(const std::vector<NodeIx>& before) {
  for (const NodeIx peer : before) {
    if (cluster.is_contact(peer)) continue;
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
    former_readers.forget(peer);
  }
  SetPeers peers{{}, cluster.list_hash()};
  for (const NodeIx peer : cluster.contacts()) {
    peers.nodes.push_back(cluster.id(peer));
    if (core::EpochHistory::has_met(settings.meta, cluster.id(peer))) membership.note_heard_before(peer);
  }
  turn.emit(std::move(peers));
}

}  // namespace inkmesh
