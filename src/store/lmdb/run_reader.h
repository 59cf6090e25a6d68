// Reads one origin's entries from the table `strokes` or `removed`, whatever runs they are in.
#pragma once

#include <cstddef>
#include <string_view>

#include "store/common/record.h"
#include "store/common/run_record.h"
#include "store/lmdb/lmdb_env.h"

namespace inkmesh::store {

/// Keeps the last run that it has unpacked. The entries of a damaged run are missing. All functions throw LmdbError.
class RunReader {
 public:
  /// `table` must outlive the object, and nothing else may move it or write to its table meanwhile.
  RunReader(TableCursor& table, RecordKind kind, std::string_view channel, std::string_view origin)
      : table_(table), kind_(kind), key_(Key::of_stroke(channel, origin, 0)) {}

  /// The entry with this number, or else the next one. Null: there is none.
  StrokePtr from(Seq seq);
  /// The stroke or gap with this number. Null: it is missing.
  StrokePtr at(Seq seq);
  /// RunEntry::removed_at of the entry that was returned last, which must not be null.
  std::uint64_t removed_at() const {
    return run_[next_ - 1].removed_at;
  }
  /// The highest number up to `last` whose entry is older than `since`, or 0. A binary search, because times rise with the numbers.
  /// A missing entry has the time of the next one, so a reader may get older strokes, but misses none.
  Seq last_before(TimeUs since, Seq last);

 private:
  void load(Seq seq);

  TableCursor& table_;
  const RecordKind kind_;
  Key key_;
  RunEntries run_;
  Seq run_from_ = 0;      ///< no earlier run has this number or a later one
  std::size_t next_ = 0;  ///< in run_: after the entry that from() has returned
};

/// Calls `visit(stroke)` for the intact strokes and gaps of all origins in a channel.
template <typename Visit>
void for_each_stroke(MDB_txn* txn, const Tables& tables, std::string_view channel, const Visit& visit) {
  const Key first = Key::of_heads(channel);
  const std::string_view prefix = first.bytes();
  TableCursor cursor(txn, tables.strokes);
  for (auto record = cursor.find(MDB_SET_RANGE, prefix); record && record->key.substr(0, prefix.size()) == prefix;
       record = cursor.find(MDB_NEXT)) {
    for (const RunEntry& entry : decode_run(RecordKind::strokes, record->key, record->value))
      visit(*entry.stroke);
  }
}

}  // namespace inkmesh::store
