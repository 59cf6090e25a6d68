#include "services/yjs/deleted_clocks.h"

#include <algorithm>

#include "services/yjs/places.h"

namespace inkmesh::yjs {
namespace {

/// Of an entry in a std::map or std::unordered_map, with the allocator's share.
constexpr std::size_t kEntryBytes = 40;

}  // namespace

// ---- adding ---------------------------------------------------------------------------------------------------------

void DeletedClocks::add(const SharedBytes& update) {
  ++updates_;
  std::vector<Held> sections;
  UpdateReader reader(*update);
  const auto has_room = [&] {
    is_overfull_ = is_overfull_ || memory_bytes() + sections.size() * sizeof(Held) > bytes_max_;
    return !is_overfull_;
  };
  for (Struct part; has_room() && reader.next_struct(part);) {
    if (!part.has_content()) deleted_.add(part.range());
    const bool continues = !sections.empty() && sections.back().part.id.client == part.id.client &&
                           sections.back().reader.restarts() == reader.restarts();
    if (!continues) sections.push_back({update, reader, part});
  }
  for (ClockRange range; has_room() && reader.next_deletion(range);)
    deleted_.add(range);
  std::vector<YjsClient> ready;
  const std::size_t each_bytes =
      kEntryBytes + sizeof(Held) + update->size() / std::max<std::size_t>(sections.size(), 1);
  for (; !sections.empty(); sections.pop_back()) {
    Held& section = sections.back();
    const Id first = section.part.id;
    bytes_ += section.bytes = each_bytes;
    clients_[first.client].held.emplace(first.clock, std::move(section));
    ready.push_back(first.client);
  }
  while (!ready.empty() && has_room()) {
    const YjsClient client = ready.back();
    ready.pop_back();
    advance(client, ready);
  }
}

/// Integrates the client's structs up to a gap or a missing dependency. Adds the clients that have waited for them to `ready`.
void DeletedClocks::advance(YjsClient id, std::vector<YjsClient>& ready) {
  Client& client = clients_.at(id);
  std::optional<Id> missing;
  while (!missing && !client.held.empty() && client.held.begin()->first <= client.end()) {
    auto entry = client.held.extract(client.held.begin());
    Held& held = entry.mapped();
    const std::size_t restarts = held.reader.restarts();
    bool has_more = true;
    while (has_more && held.part.id.clock <= client.end()) {
      if (start_at(held.part, client.end())) {
        missing = missing_for(held.part);
        if (missing) break;
        integrate(client, held.part);
        is_overfull_ = memory_bytes() > bytes_max_;
        if (is_overfull_) return;
      }
      has_more = held.reader.next_struct(held.part) && held.part.id.client == id && held.reader.restarts() == restarts;
    }
    if (has_more) {
      entry.key() = held.part.id.clock;
      client.held.insert(std::move(entry));
    } else {
      bytes_ -= held.bytes;
    }
  }
  if (missing) clients_[missing->client].awaiting.emplace(missing->clock, id);
  for (auto& awaiting = client.awaiting; !awaiting.empty() && awaiting.begin()->first < client.end();) {
    ready.push_back(awaiting.begin()->second);
    awaiting.erase(awaiting.begin());
  }
}

std::optional<Id> DeletedClocks::missing_for(const Struct& part) const {
  const auto lacks = [&](const Id& id) {
    if (id.client == part.id.client) return false;  // the reader has checked that it is an earlier clock
    const auto client = clients_.find(id.client);
    return client == clients_.end() || id.clock >= client->second.end();
  };
  if (part.has_left && lacks(part.left)) return part.left;
  if (part.has_right && lacks(part.right)) return part.right;
  const std::optional<Id> parent = parent_of(part);
  return parent && lacks(*parent) ? parent : std::nullopt;
}

void DeletedClocks::integrate(Client& client, const Struct& part) {
  Run run{part.end(), place_for(part)};
  if (ClockRanges* const path = places_[run.place].path) run.step = add_value(*path, part);
  if (!client.runs.empty() && client.runs.back().place == run.place && client.runs.back().step == run.step) {
    client.runs.back().end = run.end;
  } else {
    client.runs.push_back(run);
    bytes_ += sizeof(Run);
  }
}

std::uint32_t DeletedClocks::place_for(const Struct& part) {
  if (part.content == Content::collected) return kCollected;
  if (const std::optional<Id> neighbour = neighbour_of(part)) return run_of(*neighbour)->place;
  const auto next = static_cast<std::uint32_t>(places_.size());
  ClockRanges* path = nullptr;
  if (part.has_key) {
    const auto [key, is_new] = keys_.try_emplace(std::string(part.parent), Key{next, {}});
    if (!is_new) return key->second.place;
    path = &key->second.path;
    bytes_ += kEntryBytes + sizeof(*key) + part.parent.size();
  }
  places_.push_back({parent_of(part), path});
  return next;
}

/// Deletes the values that lose or are overwritten. Returns Run::step.
std::uint32_t DeletedClocks::add_value(ClockRanges& path, const Struct& part) {
  constexpr std::uint32_t kLost = UINT32_MAX;
  std::size_t step = 0;
  // The value that follows `part`'s left neighbour on the path. Within a range, each value has overwritten the one before it.
  std::optional<YjsClient> rival;
  bool wins = !part.has_right;
  if (part.has_left) {
    step = std::size_t{run_of(part.left)->step} + 1;
    const ClockRange* const left = step <= path.size() ? &path[step - 1] : nullptr;
    wins = wins && left != nullptr && !(part.left < left->first) && part.left < Id{left->first.client, left->end};
    if (wins && part.left.clock + 1 < left->end) rival = part.left.client;
  }
  if (!rival && step < path.size()) rival = path[step].first.client;
  if (!wins || (rival && *rival >= part.id.client)) {
    deleted_.add(part.range());
    return kLost;
  }
  if (!path.empty()) deleted_.add(path.back());
  if (part.length > 1) deleted_.add({part.id, part.end() - 1});
  bytes_ -= path.size() * sizeof(ClockRange);
  path.resize(step);
  if (part.has_left) path.back().end = part.left.clock + 1;
  append(path, part.range());
  bytes_ += path.size() * sizeof(ClockRange);
  return static_cast<std::uint32_t>(path.size() - 1);
}

// ---- asking ---------------------------------------------------------------------------------------------------------

/// The clock must be integrated.
const DeletedClocks::Run* DeletedClocks::run_of(const Id& id) const {
  const std::vector<Run>& runs = clients_.at(id.client).runs;
  return &*std::partition_point(runs.begin(), runs.end(), [&id](const Run& run) { return run.end <= id.clock; });
}

/// Follows the parents in a loop, because types can be nested to any depth.
bool DeletedClocks::is_in_deleted_type(std::uint32_t place) {
  std::vector<Place*> passed;
  Place* at = &places_[place];
  while (!at->is_deleted && at->parent && std::exchange(at->checked, updates_) != updates_) {
    at->is_deleted = deleted_.has({*at->parent, at->parent->clock + 1});
    if (at->is_deleted) break;
    passed.push_back(at);
    at = &places_[run_of(*at->parent)->place];
  }
  for (Place* const inner : passed)
    inner->is_deleted = at->is_deleted;
  return at->is_deleted;
}

/// Adds the deleted clocks of `range`, in no order.
void DeletedClocks::collect(const ClockRange& range, ClockRanges& found) {
  const YjsClient id = range.first.client;
  for (auto next = deleted_.at_or_after(range.first);
       next != deleted_.ranges().end() && next->first < Id{id, range.end}; ++next) {
    found.push_back({std::max(next->first, range.first), std::min(next->second, range.end)});
  }
  const auto client = clients_.find(id);
  const Clock end = client == clients_.end() ? 0 : std::min(range.end, client->second.end());
  if (range.first.clock >= end) return;
  const Run* run = run_of(range.first);
  for (Clock clock = range.first.clock; clock < end; clock = (run++)->end) {
    if (is_in_deleted_type(run->place)) append(found, {{id, clock}, std::min(run->end, end)});
  }
}

Deletions DeletedClocks::among(const ClockRanges& sorted) {
  Deletions found;
  for (const ClockRange& range : sorted)
    collect(range, found);
  sort_and_join(found);
  return found;
}

Deletions DeletedClocks::beyond(const StateVector& vector) {
  ClockRanges lacking;
  for (auto client = clients_.rbegin(); client != clients_.rend(); ++client) {
    const Clock clock = clock_of(vector, client->first);
    if (clock < kNumberMax) lacking.push_back({{client->first, clock}, kNumberMax});
  }
  return among(lacking);
}

std::size_t DeletedClocks::memory_bytes() const {
  return bytes_ + places_.size() * sizeof(Place) + clients_.size() * (kEntryBytes + sizeof(Client)) +
         deleted_.ranges().size() * (kEntryBytes + sizeof(ClockRange));
}

Deletions deleted_in(const std::vector<SharedBytes>& updates) {
  DeletedClocks deleted;
  for (const SharedBytes& update : updates)
    deleted.add(update);
  return deleted.beyond({});
}

}  // namespace inkmesh::yjs
