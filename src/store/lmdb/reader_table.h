// LMDB's table of readers, the file lock.mdb. Each reader writes to it through a shared memory map. If the file system must
// find room for such a write and has none, the process ends with SIGBUS. So the table has all its blocks from the start:
//
//   ext4, XFS           in the folder: they write to the blocks that a file has
//   others, like btrfs  in memory: each write to a block may need a new one
//   a full disk         the same, if the table is missing
//
// A folder in memory then has the table, and a link to data.mdb for LMDB. A link in the store's folder leads to the table:
// mdb_copy and other programs look for it there, so that the node keeps the pages which they read.
#pragma once

#include <string>

namespace inkmesh::store {

class ReaderTable {
 public:
  /// Before LMDB opens the folder. Throws StoreError.
  explicit ReaderTable(const std::string& folder);
  /// After LMDB has closed it. Removes a table in memory.
  ~ReaderTable();
  ReaderTable(const ReaderTable&) = delete;
  ReaderTable& operator=(const ReaderTable&) = delete;

  /// The folder that LMDB must open.
  const std::string& folder() const {
    return in_memory_.empty() ? folder_ : in_memory_;
  }
  /// Makes the link in the store's folder, if it is missing: there may have been no room for it.
  void link() const;

 private:
  bool is_in_use() const;
  void remove(const std::string& in_memory) const;
  bool put_in_memory();

  const std::string folder_;
  const std::string path_;
  std::string in_memory_;  ///< a folder; empty: the table is in the store's
};

}  // namespace inkmesh::store
