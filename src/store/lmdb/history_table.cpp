#include "store/lmdb/history_table.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "model/removal_marks.h"
#include "store/common/record.h"
#include "store/lmdb/removed_strokes.h"

namespace inkmesh::store {

void add_history(MDB_txn* txn, const Tables& tables, std::uint64_t page_bytes, StoreUsage& usage) {
  if (tables.removed == 0) return;
  usage.history_strokes = entry_count(txn, tables.removed);
  usage.history_bytes = page_count(txn, tables.removed) * page_bytes;
}

bool HistoryTable::add_forgotten(const Channel& channel, RangeSet& forgotten) {
  std::optional<RangeSet> known;
  {
    const auto snapshot = snapshots_.take();
    known = forgotten_in(snapshot->txn, tables_, channel);
  }
  if (!known) return true;
  RangeSet all = *known;
  all.add(forgotten);
  const bool is_known = all == *known;
  const RangeSet more = std::exchange(forgotten, std::move(all));
  return is_known || write_([&](WriteBatch& batch) { batch.forget(channel, more); }).result == WriteResult::ok;
}

bool HistoryTable::shorten(const Compact& compact, const RangeSet& forgotten, Compacted& answer) {
  if (!compact.forget_before || tables_.removed == 0) return true;
  std::string from(Key::of_heads(compact.channel).bytes());
  while (!from.empty()) {
    if (!shorten_some(compact, forgotten, from, answer)) return false;
  }
  return true;
}

/// Deletes what has to leave the history among the next records of a channel. `from`: the key of the first one; afterwards that of the
/// next; empty: there are no more. Returns false when the store does not take the writes.
bool HistoryTable::shorten_some(const Compact& compact, const RangeSet& forgotten, std::string& from,
                                Compacted& answer) {
  constexpr std::size_t records_max = 4096;
  const std::string prefix(Key::of_heads(compact.channel).bytes());
  std::vector<std::string> gone;
  bool for_good = false;
  std::string next;
  {
    const auto snapshot = snapshots_.take();
    TableCursor removed(snapshot->txn, tables_.removed);
    std::size_t records = 0;
    for (auto record = removed.find(MDB_SET_RANGE, from); record; record = removed.find(MDB_NEXT)) {
      const std::string_view at = record->key;
      if (at.substr(0, prefix.size()) != prefix) break;
      if (records++ == records_max) {
        next = at;
        break;
      }
      const auto names = names_in_key(at, sizeof(Seq));
      if (!names) continue;  // see forgotten_in()
      const auto times = decode_removed_times(at, record->value);
      const Seq seq = seq_in_key(at);
      for_good = for_good || core::is_marked(forgotten, names->other, seq, core::kExpunged);
      const bool stays = times && times->removed_at >= *compact.forget_before && times->ts >= compact.keep_since &&
                         !core::is_forgotten(forgotten, names->other, seq);
      if (!stays) {
        gone.emplace_back(at);
        continue;
      }
      const bool is_first = answer.oldest_removed == 0;
      answer.oldest_removed = is_first ? times->removed_at : std::min(answer.oldest_removed, times->removed_at);
      answer.oldest_removed_ts = is_first ? times->ts : std::min(answer.oldest_removed_ts, times->ts);
    }
  }
  from = next;
  return gone.empty() ||
         write_([&](WriteBatch& batch) { batch.erase_removed(gone, for_good); }).result == WriteResult::ok;
}

/// From the table's begin, which costs least. What no history may show stays known: other nodes may still have it.
bool HistoryTable::shrink() {
  if (tables_.removed == 0) return false;
  std::vector<std::string> keys = first_strokes();
  // A full store has room for few changes at once.
  for (; !keys.empty(); keys.resize(keys.size() / 2)) {
    const WriteResult result = write_([&](WriteBatch& batch) { batch.erase_removed(keys, false); }).result;
    if (result != WriteResult::full) return result == WriteResult::ok;
  }
  return false;
}

std::vector<std::string> HistoryTable::first_strokes() {
  constexpr std::size_t at_once = 4096;
  std::vector<std::string> keys;
  const auto snapshot = snapshots_.take();
  TableCursor removed(snapshot->txn, tables_.removed);
  for (auto record = removed.find(MDB_FIRST); record && keys.size() < at_once; record = removed.find(MDB_NEXT)) {
    if (names_in_key(record->key, sizeof(Seq))) keys.emplace_back(record->key);
  }
  return keys;
}

}  // namespace inkmesh::store
