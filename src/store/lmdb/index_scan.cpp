#include "store/lmdb/index_scan.h"

#include <algorithm>
#include <optional>

#include "model/deleted_channels.h"
#include "model/gaps.h"
#include "model/removal_marks.h"
#include "model/revocation_stroke.h"
#include "model/state_hash.h"
#include "store/common/record.h"
#include "store/lmdb/index_records.h"
#include "store/lmdb/removed_strokes.h"
#include "store/lmdb/run_reader.h"

namespace inkmesh::store {
namespace {

bool is_in(HashRange range, std::uint64_t hash) {
  return hash >= range.first && hash <= range.last;
}

StoredHead stored_head(std::string_view key, const Head& head) {
  const std::string_view channel = channel_in_head_key(key);
  return {Channel(channel), Origin(key.substr(channel.size() + 1)), head.seq, head.running_hash, head.ts,
          head.has_removals};
}

StoredHead head_in(const TablesView& view, const Record& record) {
  const auto head = decode_head(record.key, record.value);
  if (!head || channel_in_head_key(record.key).empty()) throw DamagedHead(view.folder, record.key);
  return stored_head(record.key, *head);
}

/// Adds the entry of a channel with these heads, and empties them.
void add_entry(const TablesView& view, std::vector<StoredHead>& heads, IndexRecords& records) {
  if (heads.empty()) return;
  IndexEntry entry{core::state_hash_of(heads)};
  entry.upkeep.has_duplicates = heads.size() > 1;  // until the core has searched the channel
  for (const StoredHead& head : heads) {
    entry.has_removals = entry.has_removals || head.has_removals;
    // The core asks its peers for such a hash when it loads the channel.
    entry.is_changed = entry.is_changed || head.running_hash == core::kUnknownHash;
  }
  if (entry.has_removals && !entry.is_changed) {
    // Strokes that a person has removed permanently may wait for their compaction.
    entry.is_changed =
        core::removes_for_good(forgotten_in(view.txn, view.tables, heads.front().channel), core::kExpunged);
  }
  std::string key = entry_key(heads.front().channel);
  std::string value = encode_entry(key, entry);
  records.emplace_back(std::move(key), std::move(value));
  heads.clear();
}

}  // namespace

std::vector<StoredHead> stored_heads(const TablesView& view, const Channel& channel) {
  std::vector<StoredHead> heads;
  const Key key = Key::of_heads(channel);
  TableCursor cursor(view.txn, view.tables.heads);
  for_each_head(cursor, view.folder, key.bytes(), key.bytes(), [&heads](std::string_view found, const Head& head) {
    heads.push_back(stored_head(found, head));
    return true;
  });
  return heads;
}

IndexRecords scan_channels(const TablesView& view, HashRange range) {
  IndexRecords records;
  std::vector<StoredHead> heads;
  std::uint64_t left = entry_count(view.txn, view.tables.heads);
  std::string_view last;
  TableCursor cursor(view.txn, view.tables.heads);
  for (auto record = cursor.find(MDB_FIRST); record; record = cursor.find(MDB_NEXT), --left) {
    // With a damaged branch page LMDB skips heads or returns some twice. The strokes of a skipped head would be lost.
    if (std::exchange(last, record->key) >= record->key || left == 0) throw_damaged(view.folder, "the table heads");
    const std::string_view channel = channel_in_head_key(record->key);
    if (!heads.empty() && heads.front().channel != channel) add_entry(view, heads, records);
    if (is_in(range, channel_hash(channel))) heads.push_back(head_in(view, *record));
  }
  if (left != 0) throw_damaged(view.folder, "the table heads");
  add_entry(view, heads, records);
  std::sort(records.begin(), records.end());
  return records;
}

namespace {

/// A record for each stroke of kDeletionsChannel for which `key_of(stroke)` is not empty.
template <typename KeyOf>
IndexRecords scan_deletions_channel(const TablesView& view, const KeyOf& key_of) {
  IndexRecords records;
  for_each_stroke(view.txn, view.tables, kDeletionsChannel, [&](const Stroke& stroke) {
    const std::string key = key_of(stroke);
    if (!key.empty()) records.emplace_back(key, encode_deletion(key, {stroke.origin, stroke.seq}));
  });
  std::sort(records.begin(), records.end());
  const auto is_same = [](const auto& a, const auto& b) { return a.first == b.first; };
  records.erase(std::unique(records.begin(), records.end(), is_same), records.end());
  return records;
}

}  // namespace

IndexRecords scan_deletions(const TablesView& view, HashRange range) {
  return scan_deletions_channel(view, [range](const Stroke& stroke) {
    const auto name = core::DeletedChannels::name_in(stroke);
    const bool is_wanted = name && is_in(range, core::DeletedChannels::hash_in(*name));
    return is_wanted ? index_key(IndexKind::deletion, *name) : std::string();
  });
}

IndexRecords scan_revocations(const TablesView& view, HashRange range) {
  return scan_deletions_channel(view, [range](const Stroke& stroke) {
    const auto revocation = core::revocation_in(stroke.data);
    if (!revocation) return std::string();
    const std::string digest(revocation->digest.begin(), revocation->digest.end());
    return is_in(range, core::DeletedChannels::hash_in(digest)) ? revocation_key(*revocation) : std::string();
  });
}

}  // namespace inkmesh::store
