#include "world.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "bounds.h"
#include "core/cluster/cluster_map.h"
#include "describe.h"
#include "inkmesh/core_status.h"
#include "model/clash_ops.h"
#include "model/gaps.h"
#include "model/removal_marks.h"

namespace inkmesh::sim {

World::World(const Options& options, bool record)
    : options_(options),
      random_(options.seed),
      checker_(agenda_, options_),
      network_(agenda_, random_.split(), options_,
               Network::Ports{[this](NodeIndex node, Event&& event) { nodes_[node]->feed(std::move(event)); },
                              [this](NodeIndex node) { return ids_[node]; },
                              [this](NodeIndex node) { return nodes_[node]->hello(); },
                              [this](NodeIndex node, NodeIndex of) { return nodes_[node]->view_of(*nodes_[of]); }}),
      ack_watch_(agenda_, checker_, network_, options_, nodes_) {
  if (record) trace_.record();
  for (NodeIndex index = 0; index < options_.nodes; ++index)
    ids_.push_back("ws" + std::to_string(index + 1));
  for (NodeIndex index = 0; index < options_.nodes; ++index) {
    nodes_.push_back(std::make_unique<SimNode>(
        SimNode::Wiring{agenda_, trace_, checker_, network_, options_, ids_, ack_watch_}, index, random_.split()));
    checker_.add_disk(ids_[index], nodes_.back()->store());
  }
}

void World::start() {
  for (const auto& node : nodes_)
    node->start();
}

NodeIndex World::index_of(const NodeId& id) const {
  return static_cast<NodeIndex>(std::find(ids_.begin(), ids_.end(), id) - ids_.begin());
}

std::vector<NodeIndex> World::homes(const Channel& channel) const {
  std::vector<NodeIndex> homes;
  const auto up = std::find_if(nodes_.begin(), nodes_.end(), [](const auto& node) { return node->up(); });
  if (up == nodes_.end()) return homes;
  for (const NodeId& id : (*up)->core().homes(channel))
    homes.push_back(index_of(id));
  return homes;
}

SimClient& World::client(const ClientName& name, NodeIndex node) {
  clients_.push_back(std::make_unique<SimClient>(SimClient::Wiring{agenda_, trace_, checker_, options_, nodes_}, name,
                                                 node, random_.split()));
  clients_.back()->start();
  return *clients_.back();
}

Person& World::person(const Channel& drawing, NodeIndex node) {
  const auto number = static_cast<unsigned>(people_.size() + 1);
  people_.push_back(std::make_unique<Person>(Person::Wiring{agenda_, checker_, options_, nodes_}, number, drawing, node,
                                             random_.split()));
  return *people_.back();
}

void World::run_until(SimUs when) {
  while (!failed() && agenda_.step(when)) {
  }
}

bool World::run_until_true(const std::function<bool()>& done, SimUs at_most) {
  const SimUs until = now() + at_most;
  while (!done()) {
    if (failed() || !agenda_.step(until)) return false;
  }
  return true;
}

void World::lose_disk(NodeIndex node) {
  if (trace_.recording()) note(ids_[node] + " loses its disk");
  nodes_[node]->store().lose_disk();
  checker_.disk_lost();
}

void World::switch_off(NodeIndex node) {
  note(ids_[node] + " leaves for good");
  nodes_[node]->set_absent(true);
  nodes_[node]->crash(false);
  lose_disk(node);
}

void World::restore(NodeIndex node, const store::MemoryStore::Backup& backup) {
  if (trace_.recording()) note(ids_[node] + " gets a backup");
  nodes_[node]->store().restore(backup);
  nodes_[node]->store().set_meta({kCompleteMark, std::string(name_of(ResyncReason::restored))});
}

void World::set_back(NodeIndex node, const store::MemoryStore::Backup& snapshot) {
  note(ids_[node] + "'s disk is set back");
  nodes_[node]->store().restore(snapshot);
  checker_.disk_lost();
}

bool World::damage_everywhere(const Channel& channel, const Origin& origin, Seq seq) {
  std::vector<store::MemoryStore*> disks;
  for (const auto& node : nodes_) {
    if (node->store().head(channel, origin) < seq) continue;
    const StrokePtr stroke = node->store().intact(channel, origin, seq);
    if (stroke == nullptr || stroke->gap != nullptr || stroke->removes != nullptr) return false;
    disks.push_back(&node->store());
  }
  // People who have read a letter call it saved, also when all nodes have lost it.
  if (channel == kDeletionsChannel || is_document(channel) || disks.empty()) return false;
  note(channel + " " + origin + ":" + std::to_string(seq) + " is damaged on all disks");
  for (store::MemoryStore* disk : disks)
    disk->damage(channel, origin, seq);
  checker_.stroke_lost(channel, origin, seq);
  return true;
}

void World::note(const std::string& text) {
  if (trace_.recording()) trace_.line(now(), {}, "== " + text);
}

// ---- convergence

std::map<Channel, std::vector<bool>> World::interested() const {
  std::map<Channel, std::vector<bool>> interested;
  for (const auto& client : clients_) {
    if (!client->connected()) continue;
    for (const auto& [channel, subscription] : client->subscriptions()) {
      std::vector<bool>& nodes = interested[channel];
      nodes.resize(nodes_.size());
      nodes[client->node()] = nodes[client->node()] || subscription.wanted;
    }
  }
  for (const auto& person : people_) {
    if (!person->is_done()) continue;
    std::vector<bool>& nodes = interested[document_channel(person->drawing())];
    nodes.resize(nodes_.size());
    nodes[person->node()] = true;
  }
  return interested;
}

std::string World::disk_difference(const Channel& channel, const std::vector<bool>& interested) const {
  const Cursor all = checker_.stored(channel);
  const std::vector<NodeIndex> homes = this->homes(channel);
  for (NodeIndex index = 0; index < nodes_.size(); ++index) {
    const SimNode& node = *nodes_[index];
    if (!node.up()) continue;
    const bool home = std::find(homes.begin(), homes.end(), index) != homes.end();
    if (!home && !(index < interested.size() && interested[index])) continue;
    for (const auto& [origin, seq] : all.seqs()) {
      const Seq head = node.store().head(channel, origin);
      if (head < seq) {
        return node.id() + (home ? " (home)" : " (interested)") + " lacks " + origin + ":" + std::to_string(head + 1) +
               ", another node has up to " + origin + ":" + std::to_string(seq);
      }
    }
  }
  return {};
}

std::string World::deletion_difference(const Channel& channel) const {
  for (const auto& node : nodes_) {
    if (node->up() && node->store().has_channel(channel)) return node->id() + " stores strokes of a deleted channel";
  }
  for (const auto& client : clients_) {
    const auto found = client->subscriptions().find(channel);
    if (found != client->subscriptions().end() && found->second.wanted)
      return client->name() + " has a deleted channel open";
  }
  return {};
}

World::Difference World::client_difference(const SimClient& client) const {
  if (!client.connected()) return {{}, client.describe()};
  if (const Channel* channel = client.unacknowledged()) return {*channel, client.describe(*channel)};
  if (const Channel* channel = client.deleting()) return {*channel, client.name() + " has no answer to its deletion"};
  return {};
}

World::Difference World::document_difference() const {
  for (const auto& person : people_) {
    if (!person->is_here()) continue;
    const Channel channel = document_channel(person->drawing());
    if (!person->is_done()) return {channel, person->describe()};
    for (const auto& other : people_) {
      if (other->drawing() != person->drawing()) continue;
      if (!has_all(person->summary(), other->saved()))
        return {channel, person->describe() + " lacks what " + other->name() + " was told is saved"};
      if (other->is_here() && !(other->summary() == person->summary()))
        return {channel, person->describe() + " has another document than " + other->describe()};
    }
  }
  return {};
}

World::Difference World::list_difference() const {
  for (const auto& node : nodes_) {
    if (!node->up()) continue;
    const std::uint64_t given = core::ClusterMap(node->given(), node->given().nodes.front()).list_hash();
    if (node->core().hello().list_hash == given) continue;
    const bool is_skipped = !node->core().list_change().skipped.empty();
    return {{},
            node->id() + " has not put its new node list in force" +
                (is_skipped ? ", and reports list_change_skipped" : "")};
  }
  return {};
}

World::Difference World::difference() const {
  if (Difference difference = list_difference(); !difference.empty()) return difference;
  for (const auto& client : clients_) {
    if (Difference difference = client_difference(*client); !difference.empty()) return difference;
  }
  if (Difference difference = document_difference(); !difference.empty()) return difference;
  std::map<Channel, std::vector<bool>> interested = this->interested();
  for (const auto& [channel, record] : checker_.channels()) {
    if (record.delete_asked) {
      if (std::string text = deletion_difference(channel); !text.empty()) return {channel, std::move(text)};
      continue;
    }
    if (std::string text = disk_difference(channel, interested[channel]); !text.empty())
      return {channel, std::move(text)};
    const Cursor all = checker_.stored(channel);
    for (const auto& client : clients_) {
      const auto found = client->subscriptions().find(channel);
      if (found == client->subscriptions().end() || !found->second.wanted) continue;
      const SimClient::Subscription& subscription = found->second;
      const bool live = subscription.answered && subscription.live && subscription.seen.covers(all);
      // With one machine lost for good, possibly no node can tell that the history is complete.
      if (live && (options_.lose_one_for_good || subscription.complete)) continue;
      std::string text = client->describe(channel);
      for (const auto& [origin, seq] : all.seqs()) {
        if (subscription.seen.at(origin) >= seq) continue;
        text += ", has not seen " + origin + ":" + std::to_string(subscription.seen.at(origin) + 1);
        break;
      }
      return {channel, std::move(text)};
    }
  }
  return {};
}

World::Difference World::converge(SimUs at_most, SimUs check_every) {
  const SimUs until = now() + at_most;
  Difference difference;
  do {
    run_for(check_every);
    difference = this->difference();
  } while (!difference.empty() && now() < until && !failed());
  return difference;
}

void World::check_disks(const Channel& channel, const Checker::ChannelRecord& record) {
  std::map<std::pair<Origin, Seq>, std::pair<std::uint64_t, NodeId>> running_hashes;
  for (const auto& node : nodes_) {
    for (const auto& [origin, strokes] : record.strokes) {
      for (Seq seq = 1; seq <= node->store().head(channel, origin); ++seq) {
        if (const StrokePtr stroke = node->store().intact(channel, origin, seq)) checker_.observed(stroke);
      }
    }
    if (!node->up()) continue;
    if (node->core().status().forks != 0) checker_.violation(channel, node->id() + " has seen a fork");
    std::vector<StoredHead> heads = node->core().committed(channel);
    if (heads.empty()) heads = std::get<LookedUp>(node->store().ask(LookUp{{channel}})).channels.front().heads;
    for (const StoredHead& head : heads) {
      if (head.running_hash == core::kUnknownHash) continue;
      const auto [known, first] = running_hashes.try_emplace({head.origin, head.seq}, head.running_hash, node->id());
      if (!first && known->second.first != head.running_hash) {
        checker_.violation(channel, node->id() + " has another running hash than " + known->second.second + " at " +
                                        head.origin + ":" + std::to_string(head.seq));
      }
      if (head.seq > node->store().head(channel, head.origin)) {
        checker_.violation(channel, node->id() + " reports " + head.origin + ":" + std::to_string(head.seq) +
                                        ", its disk has " + std::to_string(node->store().head(channel, head.origin)));
      }
    }
  }
}

void World::check_acked(const Channel& channel, const Checker::ChannelRecord& record) {
  const Cursor all = checker_.stored(channel);
  for (const Checker::Acked& acked : record.acked) {
    const std::string name = acked.origin + ":" + std::to_string(acked.seq);
    if (all.at(acked.origin) < acked.seq) checker_.violation(channel, name + " was acknowledged and is lost");
    for (const auto& client : clients_) {
      const auto found = client->subscriptions().find(channel);
      if (found == client->subscriptions().end() || !found->second.wanted) continue;
      if (found->second.seen.at(acked.origin) < acked.seq) {
        checker_.violation(channel, name + " was acknowledged and has not reached " + client->name());
      }
    }
  }
}

/// Of several copies of an op the lowest is drawn.
void World::add(const Stroke& stroke, Picture& picture) {
  Place place{stroke.ts, stroke.origin, stroke.seq};
  const auto [drawn, is_new] = picture.try_emplace({stroke.client, stroke.op}, place);
  if (!is_new) drawn->second = std::min(drawn->second, place);
}

std::set<std::pair<ClientName, Op>> World::removed_ops(const Checker::ChannelRecord& record, const Cursor& stored,
                                                       const RangeSet& removes) {
  std::set<std::pair<ClientName, Op>> removed;
  for (const auto& [origin, strokes] : record.strokes) {
    for (const StrokePtr& stroke : strokes) {
      if (stroke == nullptr || stroke->data.empty() || stroke->seq > stored.at(origin)) continue;
      const bool was_removed = removes.has(origin, stroke->seq) || core::is_forgotten(removes, origin, stroke->seq);
      if (was_removed) removed.emplace(stroke->client, stroke->op);
    }
  }
  return removed;
}

std::set<std::pair<ClientName, Op>> World::lost_ops(const Checker::ChannelRecord& record) {
  std::set<std::pair<ClientName, Op>> lost;
  for (const auto& [origin, seq] : record.lost) {
    const StrokePtr& stroke = record.strokes.at(origin)[seq - 1];
    if (stroke != nullptr) lost.emplace(stroke->client, stroke->op);
  }
  return lost;
}

/// Of the stored strokes with one op, the first is drawn. Each one with other data must have been published again.
void World::check_clashes(const Channel& channel, const Checker::ChannelRecord& record) {
  if (record.clashing.empty()) return;
  const Cursor all = checker_.stored(channel);
  std::set<std::pair<ClientName, Op>> gone = removed_ops(record, all, record.removed);
  gone.merge(lost_ops(record));
  for (auto [op, copies] : record.copies) {
    const auto is_lost = [&all](const StrokePtr& copy) { return copy->seq > all.at(copy->origin); };
    copies.erase(std::remove_if(copies.begin(), copies.end(), is_lost), copies.end());
    if (copies.empty() || gone.count(op) != 0) continue;
    const StrokePtr first = *std::min_element(copies.begin(), copies.end(), [](const StrokePtr& a, const StrokePtr& b) {
      return std::tie(a->ts, a->origin) < std::tie(b->ts, b->origin);
    });
    for (const StrokePtr& copy : copies) {
      const Op new_op = core::op_after_clash(copy->op, data_hash(copy->data));
      if (copy->data != first->data && record.copies.count({copy->client, new_op}) == 0)
        checker_.violation(channel,
                           copy->origin + ":" + std::to_string(copy->seq) + " is hidden by other data with its op");
    }
  }
}

/// Each client that began with the whole channel shows all strokes that were sent and not removed.
void World::check_pictures(const Channel& channel, const Checker::ChannelRecord& record) {
  const Cursor all = checker_.stored(channel);
  Picture expected;
  for (const auto& [origin, strokes] : record.strokes) {
    for (const StrokePtr& stroke : strokes) {
      if (stroke == nullptr || stroke->data.empty() || stroke->seq > all.at(origin)) continue;
      if (!record.removed.has(origin, stroke->seq)) add(*stroke, expected);
    }
  }
  // While one of two copies is removed, the other one stays for a moment.
  // Clients that have seen a lost stroke still show it.
  std::set<std::pair<ClientName, Op>> ops = removed_ops(record, all, record.removed);
  ops.merge(lost_ops(record));
  const auto without_removed = [&ops](Picture picture) {
    for (const auto& op : ops)
      picture.erase(op);
    return picture;
  };
  expected = without_removed(std::move(expected));
  for (const auto& client : clients_) {
    const auto found = client->subscriptions().find(channel);
    if (found == client->subscriptions().end() || !found->second.wanted) continue;
    const SimClient::Subscription& subscription = found->second;
    if (subscription.from.kind != StartAt::Kind::full) continue;
    Picture picture;
    for (const StrokePtr& stroke : subscription.strokes) {
      // Some clients may have seen strokes that no node has stored.
      const bool shown = stroke->gap == nullptr && !stroke->data.empty() && stroke->seq <= all.at(stroke->origin) &&
                         !subscription.removed.has(stroke->origin, stroke->seq);
      if (shown) add(*stroke, picture);
    }
    picture = without_removed(std::move(picture));
    if (picture == expected) continue;
    const auto [ours, theirs] = std::mismatch(picture.begin(), picture.end(), expected.begin(), expected.end());
    const bool extra = theirs == expected.end() || (ours != picture.end() && ours->first < theirs->first);
    const auto& [author, op] = extra ? ours->first : theirs->first;
    checker_.violation(channel, client->name() + (extra ? " still shows " : " does not show ") + author + "/" +
                                    std::to_string(op) + " as it should");
  }
}

void World::add_newcomers() {
  constexpr std::size_t newcomers_max = 9;
  for (NodeIndex index = 0; index < std::min(nodes_.size(), newcomers_max); ++index) {
    SimClient& newcomer = client("new" + std::to_string(index + 1), index);
    for (const auto& [channel, record] : checker_.channels()) {
      if (channel != kDeletionsChannel && !is_document(channel)) newcomer.subscribe(channel);
    }
    for (const auto& [channel, record] : checker_.channels()) {
      if (is_document(channel)) person(Channel(drawing_of(channel)), index);
    }
  }
}

void World::check_compacted() {
  constexpr MonotonicMs soon_ms = 2000;
  // A node that is away may have the only other copy of a removal.
  if (options_.compact_after_ms > soon_ms || options_.lose_one_for_good) return;
  for (const auto& [channel, record] : checker_.channels()) {
    if (record.delete_asked) continue;
    // Without the removals that were lost with all disks that had them.
    RangeSet removed;
    const Cursor all = checker_.stored(channel);
    for (const auto& [origin, strokes] : record.strokes) {
      for (Seq seq = 1; seq <= std::min<Seq>(strokes.size(), all.at(origin)); ++seq) {
        if (strokes[seq - 1] != nullptr && strokes[seq - 1]->removes != nullptr)
          removed.add(*strokes[seq - 1]->removes);
      }
    }
    for (const NodeIndex home : homes(channel)) {
      for (const auto& [origin, strokes] : record.strokes) {
        for (Seq seq = 1; seq <= strokes.size(); ++seq) {
          if (!removed.has(origin, seq)) continue;
          const StrokePtr stored = nodes_[home]->store().intact(channel, origin, seq);
          if (stored == nullptr || stored->gap != nullptr) continue;
          checker_.violation(channel, nodes_[home]->id() + " still stores " + origin + ":" + std::to_string(seq) +
                                          ", which was removed");
          return;
        }
      }
    }
    // Of two copies of a stroke none stays alone.
    const std::set<std::pair<ClientName, Op>> removed_ops = this->removed_ops(record, all, removed);
    const std::set<std::pair<ClientName, Op>> lost_ops = this->lost_ops(record);
    for (const auto& [origin, strokes] : record.strokes) {
      for (Seq seq = 1; seq <= std::min<Seq>(strokes.size(), checker_.stored(channel).at(origin)); ++seq) {
        const StrokePtr& stroke = strokes[seq - 1];
        if (stroke == nullptr || stroke->data.empty() || record.removed.has(origin, seq) ||
            removed_ops.count({stroke->client, stroke->op}) == 0 || lost_ops.count({stroke->client, stroke->op}) != 0)
          continue;
        checker_.violation(channel, origin + ":" + std::to_string(seq) + " stays, and a copy of it was removed");
        return;
      }
    }
  }
}

void World::check_history() {
  constexpr std::size_t nodes_max = 9;
  for (NodeIndex node = 0; node < std::min(nodes_.size(), nodes_max); ++node) {
    for (const auto& [channel, record] : checker_.channels()) {
      const bool has_history = channel != kDeletionsChannel && !is_document(channel);
      if (record.delete_asked || !has_history || !nodes_[node]->up() || failed()) continue;
      // Outlives this function: its last page may come late.
      const auto told = std::make_shared<Told>(Told{node, channel, {}, false, false, checker_.stored(channel)});
      read_page(told, StartAt{});
      if (run_until_true([&] { return told->is_whole; }, 20_s)) {
        check_told(*told);
      } else {
        checker_.violation(channel, nodes_[node]->id() + " does not answer with removed strokes", "history");
      }
    }
  }
}

void World::read_page(const std::shared_ptr<Told>& told, const StartAt& start) {
  nodes_[told->node]->server().ask_history(
      told->channel, start,
      [this, told](const HistoryPage& page) {
        for (const StrokePtr& stroke : page.strokes) {
          if (stroke->gap == nullptr) told->strokes.emplace(std::pair(stroke->origin, stroke->seq), stroke);
        }
        told->is_whole = !page.more;
        told->is_complete = page.complete;
        if (page.more) read_page(told, StartAt{StartAt::Kind::cursor, page.cursor, 0});
      },
      true);
}

void World::check_told(const Told& told) {
  const Checker::ChannelRecord& record = checker_.channels().at(told.channel);
  const Cursor all = checker_.stored(told.channel);
  // A node has the history of what it has stored and deleted itself. Larger clusters ask the homes only.
  const bool may_lack = checker_.has_lost_a_disk() || options_.lose_one_for_good || options_.damage_every_us != 0 ||
                        options_.lose_stroke_every_us != 0 || options_.full_every_us != 0 || nodes_.size() > 9;
  const auto violation = [&](const Origin& origin, Seq seq, const char* what) {
    checker_.violation(told.channel,
                       "the history at " + nodes_[told.node]->id() + what + origin + ":" + std::to_string(seq));
  };
  // Without the removals that were lost with all disks that had them.
  RangeSet forgotten;
  RangeSet forgotten_before;
  for (const auto& [origin, strokes] : record.strokes) {
    for (Seq seq = 1; seq <= std::min<Seq>(strokes.size(), all.at(origin)); ++seq) {
      const StrokePtr& stroke = strokes[seq - 1];
      if (stroke == nullptr || stroke->removes == nullptr) continue;
      core::add_forgotten(*stroke->removes, forgotten);
      if (seq <= told.stored_before.at(origin)) core::add_forgotten(*stroke->removes, forgotten_before);
    }
  }
  for (const auto& [origin, strokes] : record.strokes) {
    for (Seq seq = 1; seq <= std::min<Seq>(strokes.size(), all.at(origin)); ++seq) {
      if (strokes[seq - 1] == nullptr) continue;
      const bool is_told = told.strokes.count({origin, seq}) != 0;
      const bool is_forgotten = core::is_forgotten(forgotten, origin, seq);
      // While nodes are away, the one that knows of the removal may be among them.
      if (is_told && told.is_complete && core::is_forgotten(forgotten_before, origin, seq))
        return violation(origin, seq, " still has ");
      // A compaction may have written a removal since the question.
      const bool is_missing = !is_told && !is_forgotten && seq <= told.stored_before.at(origin);
      if (is_missing && !may_lack) return violation(origin, seq, " lacks ");
    }
  }
  for (const auto& [place, stroke] : told.strokes)
    checker_.observed(stroke);
}

void World::check_left_over() {
  for (const auto& node : nodes_) {
    // A removal or its notice may have been written a moment ago, which stays in memory for up to 2 s. Or an extra copy is being offered.
    if (run_until_true([&] { return !node->up() || left_over(*node, options_).text.empty(); }, 3_s)) continue;
    if (failed()) return;
    const Excess left = left_over(*node, options_);
    checker_.violation(left.channel, node->id() + " still has at the end: " + left.text, left.topic);
  }
}

void World::check_presence() {
  std::map<Channel, SimClient::Subscription::PresentClients> present;
  for (const auto& client : clients_) {
    for (const auto& [channel, subscription] : client->subscriptions()) {
      if (subscription.wanted && !client->is_stream())
        present[channel].emplace(client->name(), nodes_[client->node()]->id());
    }
  }
  std::set<std::pair<Channel, const void*>> checked;  // lists that several clients share
  for (const auto& client : clients_) {
    for (const auto& [channel, subscription] : client->subscriptions()) {
      if (!subscription.wanted || !subscription.present) continue;
      const bool shared = subscription.present->since.empty();
      if (shared && !checked.emplace(channel, subscription.present->list.get()).second) continue;
      check_presence_of(*client, channel, present[channel]);
    }
  }
}

void World::check_presence_of(const SimClient& client, const Channel& channel,
                              const SimClient::Subscription::PresentClients& present) {
  const SimClient::Subscription::PresentClients known = client.subscription(channel).present->clients();
  const std::size_t total = client.subscription(channel).present->total;
  if (total != present.size()) {
    checker_.violation(channel,
                       client.name() + " at " + nodes_[client.node()]->id() + " is told that " + std::to_string(total) +
                           " clients are present, not " + std::to_string(present.size()),
                       "presence");
    return;
  }
  // Of a crowd only some are named.
  constexpr std::size_t named_max = 200;
  const bool crowd = present.size() > named_max && known.size() == named_max &&
                     std::includes(present.begin(), present.end(), known.begin(), known.end());
  if (known == present || crowd) return;
  const auto [ours, actual] = std::mismatch(known.begin(), known.end(), present.begin(), present.end());
  const bool extra = actual == present.end() || (ours != known.end() && *ours < *actual);
  const auto& [name, node] = extra ? *ours : *actual;
  checker_.violation(channel,
                     client.name() + " at " + nodes_[client.node()]->id() + (extra ? " lists " : " does not list ") +
                         name + " at " + node + (extra ? ", which is not present" : ", which is present"),
                     "presence");
}

void World::check_end() {
  for (const auto& [channel, record] : checker_.channels()) {
    if (record.delete_asked) continue;  // difference() has checked that nothing is left
    check_disks(channel, record);
    check_acked(channel, record);
    check_pictures(channel, record);
    check_clashes(channel, record);
  }
}

}  // namespace inkmesh::sim
