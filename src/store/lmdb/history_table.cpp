#include "store/lmdb/history_table.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "model/gaps.h"
#include "model/removal_marks.h"
#include "store/common/record.h"
#include "store/lmdb/removed_strokes.h"

namespace inkmesh::store {
namespace {

void erase_runs(WriteBatch& batch, const std::vector<std::string>& keys) {
  for (const std::string& key : keys)
    batch.history().erase_record(key);
}

}  // namespace

void add_history(MDB_txn* txn, const Tables& tables, std::uint64_t page_bytes, StoreUsage& usage) {
  if (tables.removed == 0) return;
  usage.history_strokes = count_entries(txn, tables, RecordKind::history);
  usage.history_bytes = page_count(txn, tables.removed) * page_bytes;
}

bool HistoryTable::add_forgotten(const Channel& channel, RangeSet& forgotten) {
  const RangeSet known = forgotten_in(snapshots_.take()->txn, tables_, channel);
  const RangeSet more = forgotten.without(known);
  forgotten.add(known);
  return more.empty() || write_([&](WriteBatch& batch) { batch.forget(channel, more); }).result == WriteResult::ok;
}

void HistoryTable::replace_placeholder(const Channel& channel, const RangeSet& forgotten) {
  if (forgotten.empty() || !has_forgotten_placeholder(snapshots_.take()->txn, tables_, channel)) return;
  // If the store is full, the next read tries again. The next write reports any other failure.
  write_([&](WriteBatch& batch) { batch.forget(channel, forgotten); });
}

WriteOutcome HistoryTable::add(const std::vector<Strokes>& groups, std::uint64_t removed_at) {
  if (tables_.removed == 0) return {WriteResult::full, "the disk had no room for the history"};
  return write_([&](WriteBatch& batch) {
    for (const Strokes& strokes : groups) {
      RunEntries entries;
      for (const StrokePtr& stroke : strokes)
        entries.push_back({stroke, removed_at});
      batch.history().put(std::move(entries));
    }
  });
}

AddedToHistory HistoryTable::add(const AddToHistory& query) {
  const std::map<Origin, RunEntries> logs = missing(query);
  if (logs.empty()) return {true};
  if (!query.may_write || tables_.removed == 0) return {};
  const WriteOutcome outcome = write_([&](WriteBatch& batch) {
    for (const auto& [origin, entries] : logs)
      batch.history().put(entries);
    if (tables_.has_index()) batch.index().move_heads(query.channel, 0, false);
  });
  if (outcome.result != WriteResult::ok) return {};
  AddedToHistory added{true, UINT64_MAX};
  for (const auto& [origin, entries] : logs) {
    for (const RunEntry& entry : entries)
      added.oldest_removed = std::min(added.oldest_removed, entry.removed_at);
  }
  return added;
}

std::map<Origin, RunEntries> HistoryTable::missing(const AddToHistory& query) {
  std::map<Origin, std::map<Seq, RunEntry>> given;
  for (const auto& [stroke, removed_at] : query.entries)
    given[stroke->origin].emplace(stroke->seq, RunEntry{stroke, removed_at});
  const auto snapshot = snapshots_.take();
  const RangeSet forgotten = forgotten_in(snapshot->txn, tables_, query.channel);
  std::optional<TableCursor> removed;
  if (tables_.removed != 0) removed.emplace(snapshot->txn, tables_.removed);
  std::map<Origin, RunEntries> logs;
  for (const auto& [origin, entries] : given) {
    std::string_view head;
    if (!get(snapshot->txn, tables_.heads, Key::of_head(query.channel, origin).bytes(), head)) continue;
    RunReader log(*snapshot->strokes, RecordKind::strokes, query.channel, origin);
    std::optional<RunReader> history;
    if (removed) history.emplace(*removed, RecordKind::history, query.channel, origin);
    for (const auto& [seq, entry] : entries) {
      if (core::is_forgotten(forgotten, origin, seq) || (history && history->at(seq) != nullptr)) continue;
      // A damaged record may be repaired with a gap.
      const StrokePtr stored = log.at(seq);
      if (stored == nullptr || core::is_gap_of(*stored, *entry.stroke)) logs[origin].push_back(entry);
    }
  }
  return logs;
}

bool HistoryTable::shorten(const Compact& compact, const RangeSet& forgotten, Compacted& answer) {
  if (!compact.forget_before || tables_.removed == 0) return true;
  std::string from(Key::of_heads(compact.channel).bytes());
  // Whole runs are written again, and a full store has room for few of them at once.
  for (std::size_t at_once = 4096; !from.empty() && at_once != 0;) {
    if (!shorten_some(compact, forgotten, at_once, from, answer)) at_once /= 2;
  }
  return from.empty();
}

/// Deletes what has to leave the history among the next records of a channel. `from`: the key of the first one; afterwards that of the
/// next; empty: there are no more. Returns false when the store does not take the writes.
bool HistoryTable::shorten_some(const Compact& compact, const RangeSet& forgotten, std::size_t strokes_max,
                                std::string& from, Compacted& answer) {
  const std::string prefix(Key::of_heads(compact.channel).bytes());
  RangeSet gone;
  std::vector<std::string> damaged;
  bool for_good = false;
  std::string next;
  {
    const auto snapshot = snapshots_.take();
    TableCursor removed(snapshot->txn, tables_.removed);
    std::size_t strokes = 0;
    for (auto record = removed.find(MDB_SET_RANGE, from); record; record = removed.find(MDB_NEXT)) {
      const std::string_view at = record->key;
      if (at.substr(0, prefix.size()) != prefix) break;
      if (strokes >= strokes_max) {
        next = at;
        break;
      }
      if (!names_in_key(at, sizeof(Seq))) continue;  // see forgotten_in()
      const RunEntries run = decode_run(RecordKind::history, at, record->value);
      if (run.empty()) damaged.emplace_back(at);
      strokes += run.size();
      for (const auto& [stroke, removed_at] : run) {
        for_good = for_good || core::is_marked(forgotten, stroke->origin, stroke->seq, core::kExpunged);
        const bool stays = removed_at >= *compact.forget_before && stroke->ts >= compact.keep_since &&
                           !core::is_forgotten(forgotten, stroke->origin, stroke->seq);
        if (!stays) {
          gone.add(stroke->origin, {stroke->seq, stroke->seq});
          continue;
        }
        const bool is_first = answer.oldest_removed == 0;
        answer.oldest_removed = is_first ? removed_at : std::min(answer.oldest_removed, removed_at);
        answer.oldest_removed_ts = is_first ? stroke->ts : std::min(answer.oldest_removed_ts, stroke->ts);
      }
    }
  }
  // A damaged run may hold any of the strokes that were removed permanently.
  for_good = for_good || (!damaged.empty() && core::removes_for_good(forgotten, core::kExpunged));
  std::uint64_t freed_bytes = 0;
  const auto fill = [&](WriteBatch& batch) {
    erase_runs(batch, damaged);
    batch.erase_removed(compact.channel, gone, for_good);
    freed_bytes = batch.sizes().freed(compact.channel);
  };
  if ((!gone.empty() || !damaged.empty()) && write_(fill).result != WriteResult::ok) return false;
  answer.freed_bytes += freed_bytes;
  from = next;
  return true;
}

}  // namespace inkmesh::store
