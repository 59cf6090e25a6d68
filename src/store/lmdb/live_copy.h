// Copies the tables of a store that is in use into a new file. Each step copies the next few MiB from a snapshot of its own, and copies
// again those records before them that writers have changed since. So no snapshot lasts long, and the old file does not grow.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "store/common/disk_store.h"
#include "store/lmdb/expunged_finder.h"
#include "store/lmdb/lmdb_env.h"

namespace inkmesh::store {

/// For one thread. All functions throw StoreError.
class LiveCopy {
 public:
  /// `from`, `snapshots` and `tables` must outlive the object. `folder`: for the new file. Writers note their Changes already.
  LiveCopy(const Env& from, SnapshotPool& snapshots, const Tables& tables, const std::string& folder,
           std::uint64_t map_bytes);

  /// `changed`: since the last step, taken while no writer was at work.
  void step(const Changes::Keys& changed);
  /// All records were copied once.
  bool is_at_end() const {
    return next_table_ == copied_.size();
  }
  RewriteProgress progress() const {
    return progress_;
  }
  /// After the last step, while writers still wait: the new file gets its identity, and is flushed and closed.
  /// `deleted_since_us`: see StoreUsage. If permanently removed strokes were copied, the old file's time stays instead.
  void finish(TimeUs deleted_since_us);

 private:
  struct Table {
    const char* name = nullptr;
    MDB_dbi from = 0;
    MDB_dbi to = 0;
  };

  std::uint64_t bytes_of_step(const Changes::Keys& changed);
  void copy_changed(MDB_txn* from, MDB_txn* to, const Changes::Keys& changed);
  void copy_next(MDB_txn* from, MDB_txn* to);
  void commit(WriteTxn& txn);

  const Env& from_;
  SnapshotPool& snapshots_;
  const Tables& tables_;
  std::unique_ptr<Env> to_;
  std::vector<Table> copied_;  ///< the table meta first
  std::size_t next_table_ = 0;
  std::string last_key_;     ///< that was copied of that table; empty: none
  std::uint64_t bytes_ = 0;  ///< that the transaction may add to the new file
  RewriteProgress progress_;
  ExpungedFinder expunged_{tables_};
  bool has_expunged_ = false;
};

}  // namespace inkmesh::store
