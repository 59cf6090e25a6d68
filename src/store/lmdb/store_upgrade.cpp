#include "store/lmdb/store_upgrade.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "store/lmdb/lmdb_store_class.h"

namespace inkmesh::store {
namespace {

/// The ops come first, because they free the most pages for each page that is written.
enum UpgradeStep : char { packing_ops = '0', packing_strokes, packing_history, all_packed };

using CopiedRecords = std::vector<std::pair<std::string, std::string>>;

/// A damaged key misleads the searches in its whole page. Runs would then be written where no read finds them.
void check_order(TableCursor& cursor, std::string_view from, std::size_t records) {
  constexpr std::size_t page_records_max = 256;
  auto record = cursor.find(from.empty() ? MDB_FIRST : MDB_SET_RANGE, from);
  for (std::size_t passed = 0; record && passed < records + page_records_max; ++passed) {
    if (passed == 0 ? record->key < from : record->key <= from)
      throw LmdbError(MDB_CORRUPTED, "the keys of a table are out of order");
    from = record->key;
    record = cursor.find(MDB_NEXT);
  }
}

/// Sets `from` to the key after them; empty at the end of the table.
CopiedRecords next_records(MDB_txn* txn, MDB_dbi table, std::string& from, std::size_t records_max) {
  constexpr std::size_t usual_record_bytes = 512;
  CopiedRecords records;
  TableCursor cursor(txn, table);
  check_order(cursor, from, records_max);
  auto record = cursor.find(from.empty() ? MDB_FIRST : MDB_SET_RANGE, from);
  for (std::size_t bytes = 0; record && records.size() < records_max && bytes < records_max * usual_record_bytes;
       record = cursor.find(MDB_NEXT)) {
    bytes += records.emplace_back(record->key, record->value.substr(0, 2 * kUnpackedBytesMax)).second.size();
  }
  from = record ? record->key : std::string_view();
  return records;
}

// Damaged records are left to the scrub.

void pack_ops(const CopiedRecords& records, OpWriter& table) {
  for (const auto& [key, value] : records) {
    const auto names = names_in_key(key, sizeof(Op));
    if (names && !decode_ops(key, value).empty()) table.repack(names->channel, names->other, op_in_key(key));
  }
}

void pack_strokes(const CopiedRecords& records, RecordKind kind, RunWriter& table) {
  RunEntries log;
  for (const auto& [key, value] : records) {
    for (RunEntry& entry : decode_run(kind, key, value)) {
      const Stroke& next = *entry.stroke;
      const Stroke* const last = log.empty() ? nullptr : log.back().stroke.get();
      if (last != nullptr &&
          (last->channel != next.channel || last->origin != next.origin || last->seq >= first_seq(next)))
        table.put(std::exchange(log, {}));
      log.push_back(std::move(entry));
    }
  }
  table.put(std::move(log));
}

/// Packs at most so many records, and returns how many it has read.
std::size_t pack_next_records(WriteBatch& batch, const Tables& tables, std::size_t records_max) {
  std::string_view place;
  if (!get(batch.txn(), tables.meta, kUpgradeKey, place) || place.empty() || place.front() >= all_packed) return 0;
  const char step = place.front();
  std::string from(place.substr(1));
  CopiedRecords records;
  if (step == packing_ops) {
    records = next_records(batch.txn(), tables.ops, from, records_max);
    pack_ops(records, batch.ops());
  } else if (step == packing_strokes) {
    records = next_records(batch.txn(), tables.strokes, from, records_max);
    pack_strokes(records, RecordKind::strokes, batch.strokes());
  } else if (tables.removed != 0) {
    records = next_records(batch.txn(), tables.removed, from, records_max);
    pack_strokes(records, RecordKind::history, batch.history());
  }
  put(batch.txn(), tables.meta, kUpgradeKey, static_cast<char>(from.empty() ? step + 1 : step) + from);
  return records.size();
}

}  // namespace

Upgrade upgrade_in(MDB_txn* txn, MDB_dbi meta) {
  std::string_view place;
  if (!get(txn, meta, kUpgradeKey, place) || place.empty()) return Upgrade::done;
  return place.front() < all_packed ? Upgrade::packing : Upgrade::shrinking;
}

std::string LmdbStore::pack_old_records(const ContinueRewrite& go_on) {
  constexpr std::size_t records_max = 2048;
  RewriteProgress progress;
  for (const MDB_dbi table : {tables_.ops, tables_.strokes, tables_.removed})
    progress.records_total += table == 0 ? 0 : entry_count(snapshots_.take()->txn, table);
  // A full store has room for few changes at once. The first changes make room for more.
  for (std::size_t at_once = records_max; upgrade_in(snapshots_.take()->txn, tables_.meta) == Upgrade::packing;) {
    if (!go_on(progress)) return "the node was asked to stop.";
    std::size_t packed = 0;
    const WriteOutcome outcome = write([&](WriteBatch& batch) { packed = pack_next_records(batch, tables_, at_once); });
    if (outcome.result == WriteResult::fatal) throw StoreError(outcome.detail);
    if (outcome.result == WriteResult::ok)
      progress.records = std::min(progress.records + packed, progress.records_total);
    at_once = outcome.result == WriteResult::ok ? std::min(records_max, 2 * at_once) : at_once / 2;
    if (at_once == 0) return outcome.detail;
  }
  return {};
}

}  // namespace inkmesh::store
