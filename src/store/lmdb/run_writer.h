// All writes to the table `strokes` or `removed`. Appends, compaction, repairs and the upgrade of old records are one operation: the runs
// that contain the changed numbers are unpacked, changed, and cut into runs again.
//
// A run fills at most one page, unless it is a single stroke, because LMDB may not find consecutive free pages. A short run absorbs the
// runs before it while they are at most three times as long. So strokes that arrive one at a time end up in long runs, too, and each is
// compressed only a few times on the way:
//
//   [1-7] [8] + 9   gives   [1-7] [8-9]        [1-7] [8-9] + 10   gives   [1-10]
//
// Entries that would leave much of a page empty are cut into runs of up to a quarter page, which share pages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "store/common/record.h"
#include "store/common/run_record.h"
#include "store/lmdb/lmdb_env.h"
#include "store/lmdb/size_changes.h"
#include "store/lmdb/table_writes.h"

namespace inkmesh::store {

/// The entries in all runs of a table. A damaged run can make it inexact, until a repair of the file counts again.
std::uint64_t count_entries(MDB_txn* txn, const Tables& tables, RecordKind kind);
/// Sets that number from the header of every run.
void recount_entries(MDB_txn* txn, const Tables& tables, RecordKind kind);

/// For one transaction. All functions throw LmdbError.
class RunWriter {
 public:
  /// `tables` and `sizes` must outlive the object. The table of that kind must exist.
  RunWriter(MDB_txn* txn, const Tables& tables, RecordKind kind, std::uint64_t page_bytes, SizeChanges& sizes);

  /// Each entry replaces what is stored under its numbers, and a gap that ends later keeps its rest. `entries`: of one origin in a
  /// channel. A damaged run in the way is deleted, so its other entries stay missing.
  void put(RunEntries entries);
  /// Deletes the entries with these numbers, by origin.
  void erase(const Channel& channel, const RangeSet& numbers);
  /// Deletes a whole record, if there is one with that key. Returns the number of its entries.
  std::size_t erase_record(std::string_view key);
  /// The same without unpacking it, for a channel whose size does not count any more.
  std::size_t drop_record(std::string_view key);
  /// After all writes: updates count_entries().
  void finish();

  const TableWrites& writes() const {
    return table_;
  }

 private:
  struct Change {
    NumberRange seqs;
    RunEntry entry;  ///< without a stroke: the numbers are deleted
  };
  struct StoredRun {
    NumberRange seqs;
    RunEntries entries;  ///< none: it is damaged
  };

  void apply(Key key, std::vector<Change>& changes);
  void erase_run(std::string_view key, const RunEntries& entries);
  std::optional<StoredRun> run_from(Key& key, Seq seq);
  void absorb_short_runs(Key& key, RunEntries& entries);
  std::size_t entries_per_run(const RunEntries& entries) const;
  void write_runs(Key& key, const RunEntries& entries);

  MDB_txn* const txn_;
  const Tables& tables_;
  const RecordKind kind_;
  const std::size_t value_bytes_max_;  ///< that fit one page
  TableWrites table_;
  SizeChanges& sizes_;
  std::int64_t more_surplus_ = 0;  ///< the entries that were added, less the records
  /// How many bytes, by unpacked_bytes_of(), are likely to fit a page. Learned from the last run.
  std::size_t fitting_bytes_;
  bool has_measured_ = false;  ///< otherwise `fitting_bytes_` is a guess
};

}  // namespace inkmesh::store
