#include "support/memory_index.h"

#include <algorithm>
#include <tuple>

#include "base/text.h"
#include "core/cluster/cluster_map.h"
#include "model/freeze_stroke.h"
#include "model/gaps.h"
#include "model/revocation_stroke.h"
#include "model/state_hash.h"

namespace inkmesh::store {

using core::DeletedChannels;

void MemoryIndex::set_head(const StoredHead& head, bool is_changed) {
  Entry& entry = entries_[key_of(head.channel)];
  entry.number = numbers_.next(process_);
  StoredChannel& stored = entry.stored;
  auto place = std::partition_point(stored.heads.begin(), stored.heads.end(),
                                    [&head](const StoredHead& other) { return other.origin < head.origin; });
  if (place == stored.heads.end() || place->origin != head.origin) place = stored.heads.insert(place, head);
  const bool had_removals = place->has_removals;
  *place = head;
  place->has_removals = had_removals || head.has_removals;
  stored.is_changed = is_changed;
}

void MemoryIndex::add_deletion(const Stroke& stroke) {
  if (stroke.channel != kDeletionsChannel) return;
  const auto name = DeletedChannels::name_in(stroke);
  if (name && deletions_.insert_or_assign(*name, DeletionPlace{stroke.origin, stroke.seq}).second)
    deletion_numbers_[*name] = numbers_.next(process_);
  if (const auto revocation = core::revocation_in(stroke.data)) revocations_[*revocation] = {stroke.origin, stroke.seq};
  if (core::hash_in_freeze_client(stroke.client))
    freezes_[stroke.client] = std::max(freezes_[stroke.client], stroke.op);
}

void MemoryIndex::erase(const Channel& channel) {
  entries_.erase(key_of(channel));
}

std::optional<DeletionPlace> MemoryIndex::deletion_of(const Channel& channel) const {
  const auto found = deletions_.empty() ? deletions_.end() : deletions_.find(DeletedChannels::name_of(channel));
  return found == deletions_.end() ? std::nullopt : std::optional(found->second);
}

std::vector<std::string> MemoryIndex::deletions_in(const Stroke& gap) const {
  std::vector<std::string> found;
  for (const auto& [name, place] : deletions_) {
    if (place.origin == gap.origin && place.seq >= first_seq(gap) && place.seq <= gap.seq)
      found.push_back(DeletedChannels::deletion_with(name));
  }
  for (const auto& [revocation, place] : revocations_) {
    if (place.origin == gap.origin && place.seq >= first_seq(gap) && place.seq <= gap.seq)
      found.push_back(core::revocation_data(revocation));
  }
  return found;
}

StoreAtStart MemoryIndex::at_start() const {
  return {entries_.size(), deletions_.size(), answer(LookUp{{kDeletionsChannel}}).channels.front()};
}

LookedUp MemoryIndex::answer(const LookUp& query) const {
  LookedUp found;
  for (const Channel& channel : query.channels) {
    const auto entry = entries_.find(key_of(channel));
    StoredChannel& stored =
        found.channels.emplace_back(entry == entries_.end() ? StoredChannel() : entry->second.stored);
    stored.deletion = deletion_of(channel);
    const auto freeze =
        freezes_.empty() ? freezes_.end() : freezes_.find(core::freeze_client(DeletedChannels::name_of(channel)));
    if (freeze != freezes_.end()) stored.freeze_op = freeze->second;
    if (const auto given = given_.find(channel); given != given_.end()) stored.given = given->second;
  }
  return found;
}

ChannelsListed MemoryIndex::answer(const ListChannels& query) const {
  ChannelsListed listed{{}, {}, deletions_.size()};
  std::uint64_t last_hash = 0;
  for (const HashRange& range : query.ranges) {
    for (auto next = entries_.lower_bound({range.first, {}}); next != entries_.end(); ++next) {
      const auto& [hash, name] = next->first;
      if (hash > range.last) break;
      if (listed.channels.size() >= query.limit && hash != last_hash) {
        listed.rest.push_back({hash, range.last});
        break;
      }
      last_hash = hash;
      const std::vector<StoredHead>& heads = next->second.stored.heads;
      listed.channels.push_back(
          {name, std::any_of(heads.begin(), heads.end(), [](const StoredHead& head) { return head.has_removals; })});
    }
  }
  return listed;
}

DrawingsFiltered MemoryIndex::answer(const FilterDrawings& query) const {
  if (entries_.size() + deletions_.size() + given_.size() > query.drawings_max()) return {};
  DrawingFilter filter(query.words);
  for (const auto& [key, entry] : entries_)
    filter.add(key.first);
  for (const auto& [name, place] : deletions_)
    filter.add(DeletedChannels::hash_in(name));
  for (const auto& [client, op] : freezes_)
    filter.add(*core::hash_in_freeze_client(client));
  for (const auto& [channel, own] : given_)
    filter.add(channel_hash(channel));
  return {std::move(filter)};
}

DueListed MemoryIndex::answer(const ListDue& query) const {
  const auto is_before = [](const DueChannel& a, const DueChannel& b) {
    return std::tie(a.due_ms, a.name) < std::tie(b.due_ms, b.name);
  };
  DueListed listed;
  for (const auto& [key, entry] : entries_) {
    std::optional<std::uint64_t> due_ms = entry.stored.is_changed ? kChangedDueMs : entry.stored.upkeep.due_ms();
    if (deletion_of(key.second)) due_ms = kDeletedDueMs;
    if (!due_ms || *due_ms > query.until_ms) continue;
    const DueChannel due{*due_ms, key.second, entry.stored.upkeep.history_ms != 0};
    if (is_before(query.after, due)) listed.channels.push_back(due);
  }
  std::sort(listed.channels.begin(), listed.channels.end(), is_before);
  listed.channels.resize(std::min(listed.channels.size(), query.limit));
  return listed;
}

RevocationsListed MemoryIndex::answer(const ListRevocations& query) const {
  RevocationsListed listed;
  for (const auto& [revocation, place] : revocations_)
    listed.revocations.push_back(revocation);
  std::stable_sort(listed.revocations.begin(), listed.revocations.end(),
                   [](const Revocation& a, const Revocation& b) { return a.until_s > b.until_s; });
  if (query.after) {
    auto& all = listed.revocations;
    all.erase(all.begin(), std::next(std::find(all.begin(), all.end(), *query.after)));
  }
  listed.revocations.resize(std::min(listed.revocations.size(), query.limit));
  return listed;
}

void MemoryIndex::find_homes(const SumRanges& query) {
  std::optional<core::ClusterMap> cluster;
  for (auto& [key, entry] : entries_) {
    if (summed_list_ == query.list_hash && !entry.homes.empty()) continue;
    if (!cluster) cluster.emplace(*query.list, query.self);
    entry.homes = {NodeId()};
    for (const core::NodeIx home : cluster->homes(key.first))
      entry.homes.push_back(cluster->id(home));
  }
  summed_list_ = query.list_hash;
}

RangesSummed MemoryIndex::answer(const SumRanges& query) {
  if (query.ranges.empty()) return {true, {}};
  find_homes(query);
  RangesSummed summed{true, {}};
  for (const HashPrefix& prefix : query.ranges) {
    RangeSum& sum = summed.sums.emplace_back();
    const HashRange range = prefix.range();
    for (auto next = entries_.lower_bound({range.first, {}}); next != entries_.end() && next->first.first <= range.last;
         ++next) {
      const std::vector<NodeId>& homes = next->second.homes;
      if (std::count(homes.begin(), homes.end(), query.self) + std::count(homes.begin(), homes.end(), query.peer) != 2)
        continue;
      sum.hash ^= core::state_of(next->first.first, core::state_hash_of(next->second.stored.heads));
      ++sum.channels;
    }
  }
  return summed;
}

PutToRestDone MemoryIndex::answer(const PutToRest& query) {
  for (const PutToRest::Item& item : query.items) {
    const auto entry = entries_.find(key_of(item.channel));
    if (entry == entries_.end()) continue;
    for (StoredHead& head : entry->second.stored.heads) {
      for (const StoredHead& learned : item.learned) {
        if (learned.origin == head.origin && learned.seq == head.seq && head.running_hash == core::kUnknownHash)
          head.running_hash = learned.running_hash;
      }
    }
    if (core::state_hash_of(entry->second.stored.heads) != item.state_hash) continue;
    entry->second.stored.is_changed = false;
    entry->second.stored.upkeep = item.upkeep;
  }
  return {true};
}

AddedToHistory MemoryIndex::answer(const AddToHistory& query) {
  const auto entry = entries_.find(key_of(query.channel));
  if (entry == entries_.end() || query.entries.empty()) return {true};
  entry->second.stored.is_changed = true;
  const auto is_older = [](const auto& a, const auto& b) { return a.removed_at < b.removed_at; };
  return {true, std::min_element(query.entries.begin(), query.entries.end(), is_older)->removed_at};
}

GivenAway MemoryIndex::answer(const GiveAway& query) {
  GivenAway gone;
  for (const GiveAway::Item& item : query.items) {
    if (entries_.erase(key_of(item.channel)) == 0) continue;
    given_[item.channel] = item.own;
    ++gone.channels;
  }
  return gone;
}

ChangePage MemoryIndex::answer(const ChangesWanted& wanted) const {
  ChangePage page;
  page.reached = numbers_.last();
  page.is_reset = !numbers_.has_passed(wanted.after);
  std::uint64_t reached = page.is_reset ? 0 : wanted.after.number;
  std::map<std::uint64_t, DrawingEntry> changes;
  for (const auto& [key, entry] : entries_) {
    if (entry.number > reached && !deletion_of(key.second)) changes[entry.number] = core::entry_of(entry.stored.heads);
  }
  for (const auto& [name, number] : deletion_numbers_) {
    if (number > reached) changes[number] = core::entry_of_deletion(name);
  }
  for (const auto& [number, entry] : changes) {
    page.more = page.entries.size() == wanted.limit;
    if (page.more) break;
    reached = number;
    if (entry.channel.empty() || (core::is_listed(entry.channel) && core::passes_filter(entry.channel, wanted.prefix)))
      page.entries.push_back(entry);
  }
  if (page.more) page.reached.number = reached;
  return page;
}

NamePage MemoryIndex::answer(const NamesWanted& wanted) const {
  std::map<Channel, DrawingEntry> found;
  for (const auto& [key, entry] : entries_) {
    const Channel& channel = key.second;
    if (channel > wanted.after && starts_with(channel, core::channel_prefix_of(wanted)) &&
        core::is_kind_of(wanted, channel) && !deletion_of(channel))
      found[channel] = core::entry_of(entry.stored.heads);
  }
  NamePage page;
  for (auto next = found.begin(); next != found.end() && page.entries.size() < wanted.limit; ++next)
    page.entries.push_back(next->second);
  if (found.size() > wanted.limit) page.reached = page.entries.back().channel;
  return page;
}

}  // namespace inkmesh::store
