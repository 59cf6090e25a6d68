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
/// It stays when the list has come in force, for Profile::has_agreed_list.
constexpr const char* kMovingMark = "moving";
/// The hash of a list with which strokes may have been acknowledged here, before the store was complete.
constexpr const char* kOwnListMark = "acknowledged";
/// A reload has changed the list of a store that had met nobody. Its former list counts all the same: see StorePast::is_unused.
constexpr const char* kReloadedMark = "reloaded";

NodeList without_places(const NodeList& list) {
  return {list.nodes, list.replicas, list.ack};
}

bool was_complete_with(const NodeList& list, const CoreSettings& given) {
  const auto mark = given.meta.find(kCompleteMark);
  return mark != given.meta.end() && mark->second == std::to_string(core::ClusterMap(list, given.self).list_hash());
}

std::string entry_of(const CoreSettings& given, const std::string& name) {
  const auto entry = given.meta.find(name);
  return entry == given.meta.end() ? std::string() : entry->second;
}

/// With any list.
bool was_complete(const CoreSettings& given) {
  const std::string mark = entry_of(given, kCompleteMark);
  return !mark.empty() && mark.find_first_not_of("0123456789") == std::string::npos;
}

/// The `ack` with which the store was complete, if that was with the nodes of `list`. 0: it was not.
std::uint32_t former_ack(NodeList list, const CoreSettings& given) {
  constexpr std::size_t copies_max = 16;
  const auto most = static_cast<std::uint32_t>(std::min(list.nodes.size(), copies_max));
  list.ack_zones = 1;
  for (list.replicas = 0; list.replicas <= most; ++list.replicas) {
    for (list.ack = 1; list.ack <= std::max(list.replicas, 1U); ++list.ack) {
      if (was_complete_with(list, given) || was_complete_with(without_places(list), given)) return list.ack;
    }
  }
  return 0;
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

StorePast past_of(const CoreSettings& settings) {
  const std::string mark = entry_of(settings, kCompleteMark);
  StorePast past;
  past.was_alone = core::EpochHistory::met_nodes(settings.meta).empty();
  past.is_unused = past.was_alone && !was_complete(settings) && entry_of(settings, kClusterEntry).empty() &&
                   entry_of(settings, kReloadedMark).empty();
  past.is_copy = mark == name_of(ResyncReason::copied) || mark == name_of(ResyncReason::restored);
  return past;
}

std::vector<NodeId> dropped_nodes(const CoreSettings& settings) {
  const std::vector<NodeId> dropped = core::LostNodes::unaccounted(settings.meta, settings.nodes);
  if (dropped.empty() || !was_complete(settings)) return {};
  // The others have removed this node, or it has taken part in the change to this list.
  const std::string hash = std::to_string(core::ClusterMap(settings, settings.self).list_hash());
  if (core::RemovalNotices::are_in(settings.meta) || entry_of(settings, kMovingMark) == hash) return {};
  NodeList former = settings;
  const auto is_new = [&](const NodeId& id) {
    return id != settings.self && !core::EpochHistory::has_met(settings.meta, id);
  };
  former.nodes.erase(std::remove_if(former.nodes.begin(), former.nodes.end(), is_new), former.nodes.end());
  // They were removed before the store became complete.
  if (was_complete_with(settings, settings) || former_ack(former, settings) != 0) return {};
  former.nodes.insert(former.nodes.end(), dropped.begin(), dropped.end());
  return dropped.size() < former_ack(without_places(former), settings) ? std::vector<NodeId>() : dropped;
}

/// Earlier releases do not know machines. A store that was compared without them keeps its homes until all nodes can move their strokes.
NodeList Core::Parts::first_list(const CoreSettings& given) {
  const NodeList& listed = given;
  return was_complete_with(without_places(listed), given) ? without_places(listed) : listed;
}

void Core::Parts::begin_lists() {
  const auto mark = settings.meta.find(kMovingMark);
  if (mark != settings.meta.end()) moving_mark = mark->second;
  has_agreed_list = moving_mark == std::to_string(cluster.list_hash());
  removal.keep_listed(cluster);
  // See dropped_nodes().
  if (was_complete(settings)) lost_nodes.account(false);
  const auto own_list = settings.meta.find(kOwnListMark);
  has_own_list_mark = own_list != settings.meta.end() && own_list->second == std::to_string(cluster.list_hash());
  has_peer_strokes = has_own_list_mark;
  on(ListChanged{settings, settings.addresses});  // see first_list()
}

/// Before the turn's strokes go to the store. The node may turn out to be one that joins: then its next process, too, must tell the others
/// of these strokes (Uncounted).
void Core::Parts::note_own_list() {
  if (has_own_list_mark || !anti_entropy.needs_resync() || (!has_peer_strokes && publisher.accepted() == 0)) return;
  has_own_list_mark = true;
  turn.emit(MetaEntry{kOwnListMark, std::to_string(cluster.list_hash())});
}

void Core::Parts::on(const ListChanged& event) {
  identity.set_addresses(event.addresses);
  const std::vector<NodeIx> contacts = cluster.contacts();
  if (!cluster.set_next(event.list)) return;
  if (epochs.has_met_nobody()) turn.emit(MetaEntry{kReloadedMark, "1"});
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

/// A copied store has started without nodes that it has met. They have left if a peer was complete without them before.
void Core::Parts::account_for_former_nodes() {
  if (!lost_nodes.has_unaccounted()) return;
  const auto knows_better = [this](NodeIx peer) {
    return membership.up(peer) && membership.same_list(peer) && !membership.peer(peer).needs_resync;
  };
  const bool have_left = std::any_of(cluster.peers().begin(), cluster.peers().end(), knows_better);
  if (have_left || !anti_entropy.needs_resync()) lost_nodes.account(!have_left);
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
  // A node that joins takes a corrected file by itself.
  has_agreed_list = !list_change.joins();
  cluster.take_next();
  logs.follow_lists();
  removal.keep_listed(cluster);
  search.on_list(has_moved);
  extra_copies.on_list();
  list_change.on_step(step);
  update_contacts(contacts);
  moving_mark = has_agreed_list ? std::to_string(cluster.list_hash()) : std::string();
  turn.emit(MetaEntry{kMovingMark, moving_mark});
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
  // In case its server boots again with the old cluster file.
  for (const NodeIx node : cluster.next()->nodes())
    removal.add(cluster.id(node));
  cluster.leave();
  logs.follow_lists();
  list_change.end();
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
    former_readers.forget(peer);
  }
  for (const NodeIx peer : cluster.contacts()) {
    if (core::EpochHistory::has_met(settings.meta, cluster.id(peer))) membership.note_heard_before(peer);
  }
  set_peers();
}

}  // namespace inkmesh
