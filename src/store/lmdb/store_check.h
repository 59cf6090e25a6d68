// The check of what the tables have on the disk. Each part runs in a read transaction of some milliseconds: LMDB does not
// change the pages of a transaction, so the disk must return them as LMDB has written them.
//
//   a page that only the disk has wrong     is written again from the page cache (lmdb_pages.h)
//   a damaged head or op                    is made again from the strokes
//   a damaged or missing stroke             is reported: another node has it
//   a damaged removed stroke                is deleted: the history goes on without it
//   a damaged record of the index,
//   a page that is wrong everywhere         ends the process: the next start repairs the store (file_repair.h)
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "store/common/disk_store.h"
#include "store/lmdb/lmdb_env.h"
#include "store/lmdb/lmdb_pages.h"
#include "store/lmdb/write_batch.h"

namespace inkmesh::store {

class StoreCheck {
 public:
  /// Runs the function in a write transaction of the store.
  using Write = std::function<WriteOutcome(const std::function<void(WriteBatch&)>&)>;

  /// All must outlive the object. `erasing`: held while a channel is erased.
  StoreCheck(const Env& env, SnapshotPool& snapshots, const Tables& tables, Store& store, Mutex& erasing, Write write);

  /// See DiskStore::check_part().
  Checked run(const std::string& from);

 private:
  class Part;

  void check_root();
  void check_table(const std::string& table, const std::string& from, Checked& answer);
  std::optional<Seq> first_missing(Snapshot& snapshot, std::string_view log, Seq head) const;
  void report_stroke(std::string_view log, Seq seq, Checked& answer);
  void make_head(std::string_view key);
  void erase_removed(const std::string& key);

  const Env& env_;
  SnapshotPool& snapshots_;
  const Tables& tables_;
  Store& store_;
  Mutex& erasing_;
  const Write write_;
  PageFile file_;
  std::string reported_log_;  ///< of the last damaged stroke that was reported
  Seq reported_seq_ = 0;
};

}  // namespace inkmesh::store
