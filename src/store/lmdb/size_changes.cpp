#include "store/lmdb/size_changes.h"

#include <algorithm>

#include "model/drawing_size.h"
#include "store/lmdb/lmdb_store_class.h"

namespace inkmesh::store {
namespace {

enum MeasureStep : char { measuring_strokes = '0', measuring_history, all_measured };

// Of one transaction. Other writers wait for it.
constexpr std::size_t kMeasuredRunsMax = 2048;
constexpr std::size_t kMeasuredBytesMax = std::size_t{2} << 20;

std::string measured_place(MDB_txn* txn, const Tables& tables) {
  std::string_view place;
  if (tables.has_index()) get(txn, tables.meta, kMeasuredKey, place);
  return place.empty() ? std::string(1, measuring_strokes) : std::string(place);
}

}  // namespace

bool is_measured(MDB_txn* txn, const Tables& tables) {
  return measured_place(txn, tables).front() == all_measured;
}

SizeChanges::SizeChanges(MDB_txn* txn, const Tables& tables)
    : txn_(txn), tables_(tables), place_(measured_place(txn, tables)) {}

bool SizeChanges::counts(RecordKind kind, std::string_view key) const {
  const char step = kind == RecordKind::strokes ? measuring_strokes : measuring_history;
  return step < place_.front() || (step == place_.front() && key < std::string_view(place_).substr(1));
}

void SizeChanges::change(Iterator begin, Iterator end, std::int64_t sign) {
  if (begin == end) return;
  std::int64_t& bytes = changes_[begin->stroke->channel];
  for (auto entry = begin; entry != end; ++entry)
    bytes += sign * static_cast<std::int64_t>(core::counted_bytes(*entry->stroke));
}

void SizeChanges::add(RecordKind kind, std::string_view key, Iterator begin, Iterator end) {
  if (counts(kind, key)) change(begin, end, 1);
}

void SizeChanges::subtract(RecordKind kind, std::string_view key, const RunEntries& entries) {
  if (counts(kind, key)) change(entries.begin(), entries.end(), -1);
}

std::size_t SizeChanges::measure_next() {
  std::size_t runs = 0;
  std::size_t bytes = 0;
  const auto has_time = [&] { return runs < kMeasuredRunsMax && bytes < kMeasuredBytesMax; };
  while (place_.front() != all_measured && has_time()) {
    const char step = place_.front();
    const RecordKind kind = step == measuring_strokes ? RecordKind::strokes : RecordKind::history;
    const MDB_dbi table = kind == RecordKind::strokes ? tables_.strokes : tables_.removed;
    const std::string from = std::exchange(place_, std::string(1, static_cast<char>(step + 1))).substr(1);
    if (table == 0) continue;
    TableCursor cursor(txn_, table);
    auto record = cursor.find(from.empty() ? MDB_FIRST : MDB_SET_RANGE, from);
    for (; record && has_time(); record = cursor.find(MDB_NEXT), ++runs) {
      const RunEntries entries = decode_run(kind, record->key, record->value);
      change(entries.begin(), entries.end(), 1);
      bytes += record->value.size();
    }
    // A damaged key could otherwise send the pass back again and again.
    if (record && record->key < from) throw LmdbError(MDB_CORRUPTED, "the keys of a table are out of order");
    if (record) place_ = step + std::string(record->key);
  }
  put(txn_, tables_.meta, kMeasuredKey, place_);
  return runs;
}

std::uint64_t SizeChanges::freed(const Channel& channel) const {
  const auto found = changes_.find(channel);
  return found == changes_.end() || found->second > 0 ? 0 : static_cast<std::uint64_t>(-found->second);
}

std::uint64_t SizeChanges::apply(const Channel& channel, std::uint64_t bytes) {
  const auto change = changes_.extract(channel);
  if (change.empty()) return bytes;
  return static_cast<std::uint64_t>(std::max<std::int64_t>(static_cast<std::int64_t>(bytes) + change.mapped(), 0));
}

std::string LmdbStore::measure(const ContinueRewrite& go_on) {
  RewriteProgress progress;
  for (const MDB_dbi table : {tables_.strokes, tables_.removed})
    progress.records_total += table == 0 ? 0 : entry_count(snapshots_.take()->txn, table);
  while (tables_.has_index() && !is_measured(snapshots_.take()->txn, tables_)) {
    if (!go_on(progress)) return "the node was asked to stop.";
    std::size_t runs = 0;
    const WriteOutcome outcome = write([&](WriteBatch& batch) { runs = batch.sizes().measure_next(); });
    if (outcome.result == WriteResult::fatal) throw StoreError(outcome.detail);
    if (outcome.result == WriteResult::full) return outcome.detail;
    progress.records = std::min(progress.records + runs, progress.records_total);
  }
  return {};
}

}  // namespace inkmesh::store
