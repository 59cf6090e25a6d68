// LMDB's table of readers, the file lock.mdb. mdb_copy and other programs enter themselves there, so that the node keeps the pages which
// they read. Each reader writes to it through a shared memory map. If the file system must find room for such a write and has none, the
// process ends with SIGBUS. So the table has all its blocks from the start:
//
//   ext4, XFS           in the folder: they write to the blocks that a file has
//   others, like btrfs  in memory: each write to a block may need a new one
//   a full disk         the same, if the table is missing
//
// For a table in memory, lock.mdb is a symbolic link. Snapshots and copies of the folder have that link too, so it is only there for other
// programs: each start makes a new table, unless one that provably belongs to this folder still has a reader. The name of a table in
// memory is the proof, because it has the device and inode of its store's folder, and btrfs gives each snapshot another device.
#pragma once

#include <string>

#include "base/descriptor.h"

namespace inkmesh::store {

class ReaderTable {
 public:
  /// Before LMDB opens the folder. `data`: its data.mdb, from lock_file(). Throws StoreError.
  ReaderTable(const std::string& folder, const Descriptor& data);
  /// After LMDB has closed it. Removes a table in memory.
  ~ReaderTable();
  ReaderTable(const ReaderTable&) = delete;
  ReaderTable& operator=(const ReaderTable&) = delete;

  bool is_in_memory() const {
    return !in_memory_.empty();
  }
  /// The folder that LMDB must open. One in memory has links to the table and to data.mdb.
  std::string folder() const;
  /// Makes the link in the store's folder, if it is missing: there may have been no room for it.
  void link() const;

 private:
  void require_no_reader(const std::string& left, const Descriptor& data) const;
  int put_in_folder() const;
  bool put_in_memory();

  const std::string folder_;
  const std::string path_;
  const Descriptor opened_folder_;  ///< the path may later lead to another store's folder
  std::string in_memory_;           ///< a folder; empty: the table is in the store's
};

/// Removes the tables in memory that killed processes have left for this folder.
void remove_reader_tables(const std::string& folder);

}  // namespace inkmesh::store
