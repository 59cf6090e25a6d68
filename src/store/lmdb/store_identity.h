// The entries of the table meta that say what data.mdb is: its format, the node whose store it is, and the file itself, so
// that copies are noticed.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "inkmesh/types.h"
#include "store/lmdb/lmdb_env.h"
#include "store/lmdb/lmdb_store.h"
#include "store/lmdb/meta_checksums.h"

namespace inkmesh::store {

/// The key of the entry that identifies the file.
inline constexpr std::string_view kFileKey = "inode";
/// The key of the entry with LmdbSettings::node.
inline constexpr std::string_view kNodeKey = "node";

/// True if a later release has written the store in a format that this release does not know.
bool is_newer_format(const MetaRecords& meta);
/// Writes the format if the table has none.
void note_format(MDB_txn* txn, MDB_dbi meta);

/// Not thread-safe.
class StoreIdentity {
 public:
  explicit StoreIdentity(const LmdbSettings& settings)
      : folder_(settings.path), node_(settings.node), adopts_backup_(settings.adopts_backup) {}

  /// Throws StoreError if this node must not use the file. Writes what is missing; without room it waits for a later write.
  /// `fd`: of data.mdb.
  void check(MDB_txn* txn, MDB_dbi meta, int fd, bool is_new, bool has_room);

  /// Entries that the next write must add.
  const std::map<std::string, std::string, std::less<>>& waiting() const {
    return waiting_;
  }
  /// The entries that waited are committed.
  void on_written() {
    waiting_.clear();
  }

 private:
  void check_format(MDB_txn* txn, MDB_dbi meta, bool is_new);
  void check_node(MDB_txn* txn, MDB_dbi meta);
  void check_copy(MDB_txn* txn, MDB_dbi meta, int fd);
  void note(std::string_view key, std::string_view value) {
    waiting_.insert_or_assign(std::string(key), std::string(value));
  }

  const std::string folder_;
  const NodeId node_;
  const bool adopts_backup_;
  std::map<std::string, std::string, std::less<>> waiting_;
};

}  // namespace inkmesh::store
