#include "store/lmdb/index_writer.h"

#include <algorithm>

#include "base/clock.h"
#include "model/deleted_channels.h"
#include "model/state_hash.h"
#include "store/lmdb/deleted_mark.h"

namespace inkmesh::store {
namespace {

// Of one transaction. Other writers wait for it.
constexpr std::size_t kSummedAtOnce = 50'000;
constexpr std::size_t kSumsDeletedAtOnce = 4096;

}  // namespace

void IndexWriter::write(MDB_dbi table, const std::string& key, const std::string& value) {
  put(txn_, table, key, value);
  ++writes_;
  bytes_ += key.size() + value.size();
}

void IndexWriter::remove(MDB_dbi table, std::string_view key) {
  erase(txn_, table, key);
  ++writes_;
}

void IndexWriter::finish() {
  while (const Channel* const next = sizes_.next()) {
    const Channel channel = *next;
    const std::optional<IndexEntry> stored = entry(channel);
    replace(channel, stored, stored);
  }
  for (const auto& [key, change] : sum_changes_) {
    std::string_view value;
    RangeSum sum = get(txn_, tables_.index, key, value) ? decode_sum({key, value}) : RangeSum();
    add_to(sum, change);
    sum.channels == 0 ? remove(tables_.index, key) : write(tables_.index, key, encode_sum(key, sum));
  }
  if (numbers_) write_feed_numbers(txn_, tables_.meta, *numbers_);
  const IndexStamp before = read_stamp(txn_, tables_.meta);
  write_stamp(txn_, tables_.meta,
              {tables_.has_index(), before.channels + more_channels_, before.deletions + more_deletions_});
}

// ---- entries --------------------------------------------------------------------------------------------------------

std::optional<IndexEntry> IndexWriter::entry(const Channel& channel) const {
  const std::string key = entry_key(channel);
  std::string_view value;
  return get(txn_, tables_.index, key, value) ? std::optional(decode_entry({key, value})) : std::nullopt;
}

/// Nothing: the channel has no entry.
void IndexWriter::replace(const Channel& channel, const std::optional<IndexEntry>& before,
                          std::optional<IndexEntry> after) {
  const std::string key = entry_key(channel);
  const IndexEntry was = before.value_or(IndexEntry());
  const std::uint64_t bytes = sizes_.apply(channel, was.bytes);
  if (after) after->bytes = bytes;
  renumber(channel, was, after ? &*after : nullptr);
  after ? write(tables_.index, key, encode_entry(key, *after)) : remove(tables_.index, key);
  more_channels_ += std::uint64_t{after.has_value()} - std::uint64_t{before.has_value()};

  const IndexEntry is = after.value_or(IndexEntry());
  if (was.kept_bytes() != is.kept_bytes()) resize_drawing(channel, was.kept_bytes(), is.kept_bytes());
  if (was.due_ms() != is.due_ms() || was.upkeep.history_ms != is.upkeep.history_ms) {
    if (const auto due_ms = was.due_ms()) remove(tables_.index, index_key(IndexKind::due, *due_ms, channel));
    if (const auto due_ms = is.due_ms()) {
      const std::string due = index_key(IndexKind::due, *due_ms, channel);
      write(tables_.index, due, encode_due(due, is.upkeep.history_ms != 0));
    }
  }

  if (was.state_hash == is.state_hash) return;
  if (!kept_) {
    kept_.emplace();
    for (const SummedList& summed : summed_lists(txn_, tables_))
      kept_->push_back({summed, Sharing(summed.list, summed.self)});
  }
  const std::uint64_t hash = number_in_index_key(key);
  for (const KeptSums& kept : *kept_) {
    if (part_of_hash(hash, kFineDepth) < kept.summed.summed_parts)
      add_to_sums(kept, hash, change_of_sum(hash, was.state_hash, is.state_hash));
  }
}

/// The channel's part of the size has changed.
void IndexWriter::resize_drawing(const Channel& channel, std::uint64_t was_bytes, std::uint64_t bytes) {
  const std::string_view drawing = drawing_of(channel);
  std::uint64_t others = read_parts_bytes(txn_, tables_, drawing);
  if (drawing != channel) {
    others -= std::min(others, was_bytes);
    const std::string key = parts_key(drawing);
    others + bytes == 0 ? remove(tables_.index, key) : write(tables_.index, key, encode_size(key, others + bytes));
    others += read_entry(txn_, tables_, drawing).kept_bytes();
  }
  const std::string old_rank = rank_key(drawing, others + was_bytes);
  const std::string rank = rank_key(drawing, others + bytes);
  if (rank == old_rank) return;
  if (!old_rank.empty()) remove(tables_.index, old_rank);
  if (!rank.empty()) write(tables_.index, rank, encode_size(rank, 0));
}

void IndexWriter::set_heads(const Channel& channel, const std::vector<StoredHead>& heads) {
  const std::optional<IndexEntry> before = entry(channel);
  if (heads.empty() && before && before->is_leaving) {
    const std::string key = given_key(core::DeletedChannels::name_of(channel), channel);
    std::string_view value;
    if (get(txn_, tables_.given, key, value))
      write(tables_.given, key, encode_given(key, {decode_given({key, value}).own, 0}));
  }
  if (heads.empty()) return replace(channel, before, std::nullopt);
  IndexEntry after = before.value_or(IndexEntry());
  after.state_hash = core::state_hash_of(heads);
  after.has_removals =
      std::any_of(heads.begin(), heads.end(), [](const StoredHead& head) { return head.has_removals; });
  after.is_changed = true;
  if (!before) {
    std::string_view place;
    const std::string deletion = index_key(IndexKind::deletion, core::DeletedChannels::name_of(channel));
    after.is_deleted = get(txn_, tables_.index, deletion, place);
  }
  replace(channel, before, after);
}

bool IndexWriter::move_heads(const Channel& channel, std::uint64_t hash_change, bool has_removals) {
  const std::optional<IndexEntry> before = entry(channel);
  if (!before) return false;
  IndexEntry after = *before;
  after.state_hash ^= hash_change;
  after.has_removals = after.has_removals || has_removals;
  after.is_changed = true;
  replace(channel, before, after);
  return true;
}

void IndexWriter::add_deletion(std::string_view name, const DeletionPlace& place) {
  const std::string key = index_key(IndexKind::deletion, name);
  std::string_view known;
  if (!get(txn_, tables_.index, key, known)) {
    ++more_deletions_;
    add_change({std::string(name), true});
  }
  write(tables_.index, key, encode_deletion(key, place));
  const std::string same_hash = index_key(IndexKind::channel, core::DeletedChannels::hash_in(name));
  for (const std::string& found : keys_with(txn_, tables_.index, same_hash, SIZE_MAX)) {
    const Channel channel(name_in_index_key(found));
    const std::optional<IndexEntry> before = entry(channel);
    if (!before || core::DeletedChannels::name_of(channel) != name) continue;
    IndexEntry after = *before;
    after.is_deleted = true;
    replace(channel, before, after);
  }
  // Free pages may have the strokes of a dropped extra copy.
  for (const std::string& given : keys_with(txn_, tables_.given, std::string(name), SIZE_MAX)) {
    remove(tables_.given, given);
    mark_deleted(txn_, tables_.meta, wall_us());
  }
}

void IndexWriter::add_revocation(const Revocation& revocation, const DeletionPlace& place) {
  const std::string key = revocation_key(revocation);
  write(tables_.index, key, encode_deletion(key, place));
}

/// Free pages may have the strokes of a dropped extra copy. The keys of such copies begin with the hash.
void IndexWriter::add_notice(std::uint64_t hash) {
  if (!keys_with(txn_, tables_.given, index_key(IndexKind::channel, hash).substr(1), 1).empty())
    mark_deleted(txn_, tables_.meta, wall_us());
}

void IndexWriter::put_to_rest(const PutToRest::Item& item) {
  const std::optional<IndexEntry> before = entry(item.channel);
  if (!before || before->state_hash != item.state_hash) return;
  IndexEntry after = *before;
  after.is_changed = false;
  after.upkeep = item.upkeep;
  replace(item.channel, before, after);
}

bool IndexWriter::begin_to_give(const GiveAway::Item& item) {
  const std::optional<IndexEntry> before = entry(item.channel);
  if (!before) return false;
  IndexEntry after = *before;
  after.is_leaving = true;
  replace(item.channel, before, after);
  const std::string key = given_key(core::DeletedChannels::name_of(item.channel), item.channel);
  write(tables_.given, key, encode_given(key, {item.own, before->state_hash}));
  if (before->is_deleted) mark_deleted(txn_, tables_.meta, wall_us());
  return true;
}

// ---- the change feed ------------------------------------------------------------------------------------------------

/// A channel has at most one record in the feed. A deleted one has none, and neither has a copy that is being dropped. Only backups
/// read the records of files and of the deletions.
void IndexWriter::renumber(const Channel& channel, const IndexEntry& was, IndexEntry* is) {
  const bool is_in_feed = is != nullptr && !is->is_deleted && !is->is_leaving;
  if (is_in_feed && was.number != 0 && was.state_hash == is->state_hash) return;
  if (was.number != 0) remove(tables_.index, index_key(IndexKind::change, was.number));
  if (is != nullptr) is->number = is_in_feed ? add_change({channel}) : 0;
}

std::uint64_t IndexWriter::add_change(const ChangeRecord& change) {
  const std::uint64_t number = next_number();
  const std::string key = index_key(IndexKind::change, number);
  write(tables_.index, key, encode_change(key, change));
  return number;
}

std::uint64_t IndexWriter::next_number() {
  if (!numbers_) numbers_ = read_feed_numbers(txn_, tables_.meta);
  return numbers_->next(tables_.process);
}

// ---- sums -----------------------------------------------------------------------------------------------------------

void IndexWriter::add_to_sums(const KeptSums& kept, std::uint64_t hash, const RangeSum& change) {
  for (const core::NodeIx peer : kept.sharing.peers_of(hash)) {
    for (const unsigned depth : {kCoarseDepth, kFineDepth})
      add_to(sum_changes_[sum_key(kept.summed.hash, peer, depth, part_of_hash(hash, depth))], change);
  }
}

void IndexWriter::write_list(const SummedList& summed) {
  const std::string key = index_key(IndexKind::list, summed.hash);
  write(tables_.index, key, encode_list(key, summed));
}

void IndexWriter::continue_sums(const SumRanges& query) {
  std::optional<SummedList> wanted = SummedList{query.list_hash, *query.list, query.self};
  for (const SummedList& summed : summed_lists(txn_, tables_)) {
    const bool is_wanted = summed.hash == query.list_hash;
    if (summed.is_stale || (!is_wanted && summed.hash != query.other_list_hash)) {
      if (!delete_some_sums(summed) && is_wanted) wanted.reset();
    } else if (is_wanted) {
      wanted = summed;
    }
  }
  if (wanted && wanted->summed_parts < kFineParts) compute_some_sums(*wanted);
}

/// Returns true when the list is gone.
bool IndexWriter::delete_some_sums(SummedList stale) {
  const auto keys = keys_with(txn_, tables_.index, index_key(IndexKind::sum, stale.hash), kSumsDeletedAtOnce);
  for (const std::string& key : keys)
    remove(tables_.index, key);
  stale.is_stale = true;
  stale.summed_parts = 0;
  const bool is_gone = keys.size() < kSumsDeletedAtOnce;
  is_gone ? remove(tables_.index, index_key(IndexKind::list, stale.hash)) : write_list(stale);
  return is_gone;
}

void IndexWriter::compute_some_sums(SummedList summed) {
  const KeptSums kept{summed, Sharing(summed.list, summed.self)};
  const std::string first = index_key(IndexKind::channel, std::uint64_t{summed.summed_parts} << (64 - 4 * kFineDepth));
  summed.summed_parts = kFineParts;
  {
    TableCursor index(txn_, tables_.index);
    std::size_t entries = 0;
    std::uint32_t last_part = 0;
    for (auto record = index.find(MDB_SET_RANGE, first); record && record->key.front() == first.front();
         record = index.find(MDB_NEXT), ++entries) {
      const std::uint64_t hash = number_in_index_key(record->key);
      const std::uint32_t part = part_of_hash(hash, kFineDepth);
      if (std::exchange(last_part, part) != part && entries >= kSummedAtOnce) {
        summed.summed_parts = part;
        break;
      }
      add_to_sums(kept, hash, change_of_sum(hash, 0, decode_entry(*record).state_hash));
    }
  }
  write_list(summed);
}

// ---- a new index ----------------------------------------------------------------------------------------------------

void IndexWriter::clear() {
  // It may have the names of channels that an older release has deleted since.
  if (!keys_with(txn_, tables_.index, index_key(IndexKind::channel), 1).empty())
    mark_deleted(txn_, tables_.meta, wall_us());
  check(mdb_drop(txn_, tables_.index, 0), "cannot empty the index");
  erase(txn_, tables_.meta, kMeasuredKey);
  write_stamp(txn_, tables_.meta, {});
  // Otherwise the new numbers follow the old ones, so readers get each drawing again and keep their cursors.
  if (!has_feed_numbers(txn_, tables_.meta)) write_feed_numbers(txn_, tables_.meta, {});
}

void IndexWriter::append(const std::string& key, const std::string& value) {
  MDB_val bytes = to_val(value);
  check(TableCursor(txn_, tables_.index).put(key, bytes, MDB_APPEND), "cannot write the index");
  bytes_ += key.size() + value.size();
}

void IndexWriter::append_entry(const Record& record) {
  IndexEntry numbered = decode_entry(record);
  numbered.number = next_number();
  append(std::string(record.key), encode_entry(record.key, numbered));
  ++more_channels_;
}

std::string IndexWriter::append_changes(const std::string& from, std::size_t max) {
  IndexRecords changes;
  std::string next;
  {
    TableCursor index(txn_, tables_.index);
    auto record = index.find(MDB_SET_RANGE, from);
    for (; record && record->key.front() == from.front() && max > 0; record = index.find(MDB_NEXT), --max) {
      const std::uint64_t number = decode_entry(*record).number;
      const std::string key = index_key(IndexKind::change, number);
      if (number != 0) changes.emplace_back(key, encode_change(key, {Channel(name_in_index_key(record->key))}));
    }
    if (record && record->key.front() == from.front()) next = record->key;
  }
  for (const auto& [key, value] : changes)
    append(key, value);
  return next;
}

void IndexWriter::list_as_changed(const Channel& channel) {
  const std::string due = index_key(IndexKind::due, kChangedDueMs, channel);
  write(tables_.index, due, encode_due(due, false));
}

}  // namespace inkmesh::store
