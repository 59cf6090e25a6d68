// The table `removed`: what it takes and loses apart from the strokes that compaction moves there.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/range_set.h"
#include "store/common/store.h"
#include "store/lmdb/lmdb_env.h"
#include "store/lmdb/write_batch.h"

namespace inkmesh::store {

/// Adds the table's size to `usage`.
void add_history(MDB_txn* txn, const Tables& tables, std::uint64_t page_bytes, StoreUsage& usage);

class HistoryTable {
 public:
  /// Runs the function in a write transaction of the store.
  using Write = std::function<WriteOutcome(const std::function<void(WriteBatch&)>&)>;

  /// All must outlive the object.
  HistoryTable(SnapshotPool& snapshots, const Tables& tables, Write write)
      : snapshots_(snapshots), tables_(tables), write_(std::move(write)) {}

  /// `forgotten`: the strokes that the channel's log removes for good. Adds those that are known already, and stores those that are
  /// not: an earlier release has stored such removals. Returns false when the store does not take the write.
  bool add_forgotten(const Channel& channel, RangeSet& forgotten);
  /// See has_forgotten_placeholder(). `forgotten`: of a read of the channel.
  void replace_placeholder(const Channel& channel, const RangeSet& forgotten);
  /// With Compact::forget_before: deletes what has to leave the history, and sets the fields of the answer that concern it. Returns
  /// false when the store does not take the writes.
  bool shorten(const Compact& compact, const RangeSet& forgotten, Compacted& answer);

  /// See TableStore::add_to_history().
  WriteOutcome add(const std::vector<Strokes>& groups, std::uint64_t removed_at);
  /// Only on the thread that compacts and erases, because it reads before it writes.
  AddedToHistory add(const AddToHistory& query);

 private:
  /// The entries of the query that belong in the history and are not there, by origin and number.
  std::map<Origin, RunEntries> missing(const AddToHistory& query);
  bool shorten_some(const Compact& compact, const RangeSet& forgotten, std::size_t strokes_max, std::string& from,
                    Compacted& answer);

  SnapshotPool& snapshots_;
  const Tables& tables_;
  const Write write_;
};

}  // namespace inkmesh::store
