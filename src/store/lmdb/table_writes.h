// A cursor that counts its writes, because the disk space for a commit must be reserved before it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "store/lmdb/lmdb_env.h"

namespace inkmesh::store {

/// How many pages of a table LMDB has copied or split, at most, for writes at so many places and of so many bytes in sequence.
inline std::uint64_t pages_touched(MDB_txn* txn, MDB_dbi table, std::uint64_t places, std::uint64_t bytes) {
  MDB_stat stat{};
  check(mdb_stat(txn, table, &stat), "cannot get the size of a table");
  const std::uint64_t leaves = std::min<std::uint64_t>(stat.ms_leaf_pages, 2 * places + 2 * bytes / stat.ms_psize + 1);
  return leaves + std::min<std::uint64_t>(stat.ms_branch_pages, leaves * stat.ms_depth);
}

/// All functions throw LmdbError.
class TableWrites : private TableCursor {
 public:
  TableWrites(MDB_txn* txn, MDB_dbi table, std::uint64_t page_bytes)
      : TableCursor(txn, table), page_bytes_(page_bytes) {}

  using TableCursor::find;
  using TableCursor::find_before;

  void put(std::string_view key, std::string_view value) {
    MDB_val bytes = to_val(value);
    check(TableCursor::put(key, bytes, 0), "cannot write to a table");
    ++places_;
    // LMDB stores a value of about half a page or more in pages of its own.
    if (value.size() > page_bytes_ / 4) long_pages_ += value.size() / page_bytes_ + 2;
  }
  /// `found`: the record that was found last.
  void erase(const Record& found) {
    ++places_;
    freed_pages_ += found.value.size() / page_bytes_ + 1;
    TableCursor::erase(found.key);
  }

  /// An upper bound of the pages that the commit writes for this. The free list takes 8 bytes for each freed page.
  std::uint64_t pages_max() const {
    return long_pages_ + freed_pages_ / 256 + pages_touched(mdb_cursor_txn(get()), mdb_cursor_dbi(get()), places_, 0);
  }

 private:
  const std::uint64_t page_bytes_;
  std::uint64_t places_ = 0;
  std::uint64_t long_pages_ = 0;
  std::uint64_t freed_pages_ = 0;
};

}  // namespace inkmesh::store
