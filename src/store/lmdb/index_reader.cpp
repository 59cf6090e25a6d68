#include "store/lmdb/index_reader.h"

#include <algorithm>
#include <utility>

#include "model/freeze_stroke.h"
#include "model/revocation_stroke.h"
#include "model/state_hash.h"
#include "store/common/record.h"
#include "store/common/run_record.h"
#include "store/lmdb/op_table.h"
#include "store/lmdb/removed_strokes.h"

namespace inkmesh::store {
namespace {

using core::DeletedChannels;

/// Follows all names: they are ASCII. With as many bytes as a DeletedName, it follows these, too.
const std::string kPastNames(32, '\xff');

}  // namespace

IndexReader::IndexReader(const TablesView& view, const NewerStrokes& newer) : view_(view) {
  for (const StoredHead& head : newer.heads)
    newer_heads_.emplace(entry_key(head.channel), &head);
  for (const StrokePtr& stroke : newer.deletions) {
    if (const auto name = DeletedChannels::name_in(*stroke)) newer_deletions_[*name] = {stroke->origin, stroke->seq};
    if (const auto revocation = core::revocation_in(stroke->data)) newer_revocations_.push_back(*revocation);
    if (!core::hash_in_freeze_client(stroke->client)) continue;
    Op& highest = newer_freezes_[stroke->client];
    highest = std::max(highest, stroke->op);
  }
}

// ---- records --------------------------------------------------------------------------------------------------------

/// Both keys are included, and of one kind.
void IndexReader::for_each(const std::string& first, const std::string& last, const Visit& visit) {
  if (view_.tables.has_index()) {
    TableCursor index(view_.txn, view_.tables.index);
    auto record = index.find(MDB_SET_RANGE, first);
    while (record && record->key <= last && visit(*record))
      record = index.find(MDB_NEXT);
    return;
  }
  const IndexRecords& records = scanned(static_cast<IndexKind>(first.front()));
  auto record = std::lower_bound(records.begin(), records.end(), std::pair(first, std::string()));
  while (record != records.end() && record->first <= last && visit({record->first, record->second}))
    ++record;
}

const IndexRecords& IndexReader::scanned(IndexKind kind) {
  const auto [records, is_new] = scanned_.try_emplace(kind);
  if (is_new && kind == IndexKind::channel) records->second = scan_channels(view_, {});
  if (is_new && kind == IndexKind::deletion) records->second = scan_deletions(view_, {});
  if (is_new && kind == IndexKind::revocation) records->second = scan_revocations(view_, {});
  return records->second;
}

void IndexReader::for_each_entry(HashRange range, const Visit& visit) {
  for_each(index_key(IndexKind::channel, range.first), index_key(IndexKind::channel, range.last, kPastNames), visit);
}

/// Once for each channel.
void IndexReader::for_each_newer(HashRange range, const std::function<void(const std::string& key)>& visit) const {
  for (auto head = newer_heads_.lower_bound(index_key(IndexKind::channel, range.first));
       head != newer_heads_.end() && number_in_index_key(head->first) <= range.last;
       head = newer_heads_.upper_bound(head->first))
    visit(head->first);
}

/// Returns true if the channel with that key has newer strokes.
bool IndexReader::add_newer(const std::string& key, std::vector<StoredHead>& heads) const {
  const auto [first, end] = newer_heads_.equal_range(key);
  for (auto next = first; next != end; ++next) {
    const StoredHead& newer = *next->second;
    auto head = std::partition_point(heads.begin(), heads.end(),
                                     [&](const StoredHead& stored) { return stored.origin < newer.origin; });
    if (head == heads.end() || head->origin != newer.origin) head = heads.insert(head, newer);
    const bool has_removals = head->has_removals || newer.has_removals;
    if (newer.seq > head->seq) *head = newer;
    head->has_removals = has_removals;
  }
  return first != end;
}

// ---- single channels ------------------------------------------------------------------------------------------------

LookedUp IndexReader::answer(const LookUp& query) {
  LookedUp found;
  for (const Channel& channel : query.channels)
    found.channels.push_back(look_up(channel));
  return found;
}

Op IndexReader::freeze_op_of(const core::DeletedName& name) const {
  const ClientName client = core::freeze_client(name);
  const auto newer = newer_freezes_.find(client);
  return std::max(newer == newer_freezes_.end() ? 0 : newer->second,
                  OpReader(view_.txn, view_.tables).highest(kDeletionsChannel, client));
}

StoredChannel IndexReader::look_up(const Channel& channel) {
  const Tables& tables = view_.tables;
  const std::string key = entry_key(channel);
  StoredChannel stored{stored_heads(view_, channel)};
  std::string_view value;
  if (tables.has_index()) {
    const IndexEntry entry = read_entry(view_.txn, tables, channel);
    // Two trees say the same. So a damaged page cannot hide a head.
    if (entry.state_hash != core::state_hash_of(stored.heads)) throw_damaged(view_.folder, "the table heads");
    stored.upkeep = entry.upkeep;
    stored.is_changed = entry.is_changed;
    stored.is_leaving = entry.is_leaving;
    stored.bytes = entry.kept_bytes();
    stored.drawing_bytes = read_drawing_bytes(view_.txn, tables, drawing_of(channel));
  }
  if (std::any_of(stored.heads.begin(), stored.heads.end(), [](const StoredHead& head) { return head.has_removals; }))
    stored.forgotten = forgotten_in(view_.txn, tables, channel);
  stored.is_changed = add_newer(key, stored.heads) || stored.is_changed;
  const core::DeletedName name = DeletedChannels::name_of(channel);
  stored.deletion = deletion_of(name);
  stored.freeze_op = freeze_op_of(name);
  const std::string of_given = given_key(name, channel);
  if (tables.given == 0 || !get(view_.txn, tables.given, of_given, value)) return stored;
  GivenRecord given = decode_given({of_given, value});
  stored.given = std::move(given.own);
  // The index is new since a crash. An older release may have run in between, and fetched the strokes again.
  if (tables.has_index() && given.leaving_state != 0 && given.leaving_state == core::state_hash_of(stored.heads))
    stored.is_leaving = stored.is_leaving || lacks_first_stroke(stored.heads.front());
  return stored;
}

/// An erasure begins with it.
bool IndexReader::lacks_first_stroke(const StoredHead& head) const {
  const Key first = Key::of_stroke(head.channel, head.origin, 1);
  const auto record = TableCursor(view_.txn, view_.tables.strokes).find(MDB_SET_RANGE, first.bytes());
  if (!record || seq_in_key(record->key, first) == 0) return true;
  const RunEntries run = decode_run(RecordKind::strokes, record->key, record->value);
  return !run.empty() && first_seq(*run.front().stroke) != 1;
}

// ---- deletions ------------------------------------------------------------------------------------------------------

std::optional<DeletionPlace> IndexReader::stored_deletion(const core::DeletedName& name) {
  std::optional<DeletionPlace> place;
  const std::string key = index_key(IndexKind::deletion, name);
  for_each(key, key, [&place](const Record& record) {
    place = decode_deletion(record);
    return false;
  });
  return place;
}

std::optional<DeletionPlace> IndexReader::deletion_of(const core::DeletedName& name) {
  const auto newer = newer_deletions_.find(name);
  return newer == newer_deletions_.end() ? stored_deletion(name) : newer->second;
}

std::uint64_t IndexReader::count_deletions() {
  const bool has_index = view_.tables.has_index();
  std::uint64_t count =
      has_index ? read_stamp(view_.txn, view_.tables.meta).deletions : scanned(IndexKind::deletion).size();
  for (const auto& [name, place] : newer_deletions_) {
    if (!stored_deletion(name)) ++count;
  }
  return count;
}

std::vector<std::string> IndexReader::deletions_in(const Stroke& gap) {
  std::vector<std::string> deletions;
  const auto is_lost = [&gap](const Record& record) {
    const DeletionPlace place = decode_deletion(record);
    return place.origin == gap.origin && place.seq >= first_seq(gap) && place.seq <= gap.seq;
  };
  for_each(index_key(IndexKind::deletion), index_key(IndexKind::deletion, kPastNames), [&](const Record& record) {
    if (is_lost(record)) deletions.push_back(DeletedChannels::deletion_with(record.key.substr(1)));
    return true;
  });
  for_each(index_key(IndexKind::revocation), index_key(IndexKind::revocation, kPastNames), [&](const Record& record) {
    if (is_lost(record)) deletions.push_back(core::revocation_data(decode_revocation(record)));
    return true;
  });
  return deletions;
}

RevocationsListed IndexReader::answer(const ListRevocations& query) {
  std::map<std::string, Revocation> found;  // by key
  const std::string first = query.after ? revocation_key(*query.after) + '\0' : index_key(IndexKind::revocation);
  for_each(first, index_key(IndexKind::revocation, kPastNames), [&](const Record& record) {
    found.emplace_hint(found.end(), record.key, decode_revocation(record));
    return found.size() < query.limit;
  });
  for (const Revocation& newer : newer_revocations_) {
    if (std::string key = revocation_key(newer); key >= first) found.emplace(std::move(key), newer);
  }
  RevocationsListed listed;
  for (auto next = found.begin(); next != found.end() && listed.revocations.size() < query.limit; ++next)
    listed.revocations.push_back(next->second);
  return listed;
}

// ---- lists ----------------------------------------------------------------------------------------------------------

std::uint64_t IndexReader::channels() {
  return view_.tables.has_index() ? read_stamp(view_.txn, view_.tables.meta).channels
                                  : scanned(IndexKind::channel).size();
}

ChannelsListed IndexReader::answer(const ListChannels& query) {
  ChannelsListed listed;
  listed.deletions = count_deletions();
  for (const HashRange& range : query.ranges) {
    const bool has_room = listed.channels.size() < query.limit;
    const auto rest = has_room ? list(range, query.limit - listed.channels.size(), listed.channels) : range.first;
    if (rest) listed.rest.push_back({*rest, range.last});
  }
  return listed;
}

/// Returns the hash with which the rest of the range begins. Nothing: all its channels were added.
std::optional<std::uint64_t> IndexReader::list(HashRange range, std::size_t limit,
                                               std::vector<ListedChannel>& channels) {
  std::map<std::string, bool> found;  // by key: whether it has removals
  std::optional<std::uint64_t> rest;
  for_each_entry(range, [&](const Record& record) {
    const bool has_removals = decode_entry(record).has_removals;
    const std::uint64_t hash = number_in_index_key(record.key);
    if (found.size() >= limit && hash != number_in_index_key(found.rbegin()->first)) rest = hash;
    if (!rest) found.emplace_hint(found.end(), record.key, has_removals);
    return !rest;
  });
  for_each_newer({range.first, rest ? *rest - 1 : range.last}, [&](const std::string& key) {
    const auto [first, end] = newer_heads_.equal_range(key);
    bool& has_removals = found[key];
    has_removals = has_removals || std::any_of(first, end, [](const auto& head) { return head.second->has_removals; });
  });
  for (const auto& [key, has_removals] : found)
    channels.push_back({Channel(name_in_index_key(key)), has_removals});
  return rest;
}

/// A drawing can be frozen without having strokes here. False: there are more than so many records.
bool IndexReader::add_freezes(DrawingFilter& filter, std::uint64_t records_max) const {
  for (const auto& [client, op] : newer_freezes_)
    filter.add(core::hash_in_freeze_client(client).value_or(0));
  TableCursor ops(view_.txn, view_.tables.ops);
  const Key first = Key::of_op(kDeletionsChannel, core::kFreezeClientPrefix, 0);
  for (auto record = ops.find(MDB_SET_RANGE, first.bytes()); record; record = ops.find(MDB_NEXT)) {
    const auto names = names_in_key(record->key, sizeof(Op));
    if (names && names->channel != kDeletionsChannel) break;
    if (records_max-- == 0) return false;
    if (const auto hash = names ? core::hash_in_freeze_client(names->other) : std::nullopt) filter.add(*hash);
  }
  return true;
}

DrawingsFiltered IndexReader::answer(const FilterDrawings& query) {
  const Tables& tables = view_.tables;
  if (!tables.has_index()) return {};
  const IndexStamp stamp = read_stamp(view_.txn, tables.meta);
  std::uint64_t left = stamp.channels + stamp.deletions + entry_count(view_.txn, tables.given);
  if (left > query.drawings_max()) return {};
  DrawingFilter filter(query.words);
  if (!add_freezes(filter, query.drawings_max() - left)) return {};
  const auto add_table = [&](MDB_dbi table, const std::string& end, std::size_t hash_at) {
    TableCursor cursor(view_.txn, table);
    for (auto record = cursor.find(MDB_FIRST); record && (end.empty() || record->key < end);
         record = cursor.find(MDB_NEXT), --left) {
      // A damaged key would make a drawing a new one.
      if (!is_index_intact(record->key, record->value)) throw_damaged(view_.folder, "the index");
      filter.add(DeletedChannels::hash_in(record->key.substr(hash_at)));
    }
  };
  // Channels and deletions are the first kinds.
  add_table(tables.index, index_key(IndexKind::list), 1);
  add_table(tables.given, {}, 0);
  if (left != 0) throw_damaged(view_.folder, "the index");
  for_each_newer({}, [&filter](const std::string& key) { filter.add(number_in_index_key(key)); });
  for (const auto& [name, place] : newer_deletions_)
    filter.add(DeletedChannels::hash_in(name));
  return {std::move(filter)};
}

DueListed IndexReader::answer(const ListDue& query) {
  const std::string after = index_key(IndexKind::due, query.after.due_ms, query.after.name);
  std::map<std::string, DueChannel> due;
  for_each(after + '\0', index_key(IndexKind::due, query.until_ms, kPastNames), [&](const Record& record) {
    due.emplace(record.key, decode_due(record));
    return due.size() < query.limit;
  });
  for_each_newer({}, [&](const std::string& entry) {
    const Channel channel(name_in_index_key(entry));
    const std::string key = index_key(IndexKind::due, kChangedDueMs, channel);
    if (key > after) due.emplace(key, DueChannel{kChangedDueMs, channel});
  });
  DueListed listed;
  for (auto next = due.begin(); next != due.end() && listed.channels.size() < query.limit; ++next)
    listed.channels.push_back(std::move(next->second));
  return listed;
}

// ---- sums -----------------------------------------------------------------------------------------------------------

RangesSummed IndexReader::answer(const SumRanges& query, bool has_sums) {
  RangesSummed summed{true, std::vector<RangeSum>(query.ranges.size())};
  const Sharing sharing(*query.list, query.self);
  const std::optional<core::NodeIx> peer = sharing.number_of(query.peer);
  const auto is_shared = [&](std::uint64_t hash) { return core::contains(sharing.peers_of(hash), *peer); };
  for (std::size_t next = 0; peer && next < query.ranges.size(); ++next) {
    RangeSum& sum = summed.sums[next];
    const HashRange range = query.ranges[next].range();
    if (has_sums && query.ranges[next].depth <= kFineDepth) {
      const unsigned depth = query.ranges[next].depth <= kCoarseDepth ? kCoarseDepth : kFineDepth;
      const auto key = [&](std::uint64_t hash) {
        return sum_key(query.list_hash, *peer, depth, part_of_hash(hash, depth));
      };
      for_each(key(range.first), key(range.last), [&sum](const Record& record) {
        add_to(sum, decode_sum(record));
        return true;
      });
    } else {
      for_each_entry(range, [&](const Record& record) {
        const std::uint64_t hash = number_in_index_key(record.key);
        if (is_shared(hash)) add_to(sum, change_of_sum(hash, 0, decode_entry(record).state_hash));
        return true;
      });
    }
    for_each_newer(range, [&](const std::string& key) {
      const std::uint64_t hash = number_in_index_key(key);
      if (!is_shared(hash)) return;
      std::vector<StoredHead> heads = stored_heads(view_, Channel(name_in_index_key(key)));
      const std::uint64_t before = core::state_hash_of(heads);
      add_newer(key, heads);
      add_to(sum, change_of_sum(hash, before, core::state_hash_of(heads)));
    });
  }
  return summed;
}

}  // namespace inkmesh::store
