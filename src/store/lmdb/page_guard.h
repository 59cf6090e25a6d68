// Checks pages before LMDB changes them. LMDB copies a page to the heap and moves bytes by the offsets and sizes in it, so a damaged page
// would corrupt the process's memory, and the crash could come much later, on any thread.
#pragma once

#include <lmdb.h>

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "store/lmdb/lmdb_env.h"
#include "store/lmdb/lmdb_pages.h"

namespace inkmesh::store {

/// While it exists, all writes of its transaction pass through it. Reads each page of the last commit at most once. All functions throw
/// LmdbError for a damaged page.
class PageGuard {
 public:
  /// Before the transaction's first write. Also checks the pages that the commit itself changes. `env` must outlive the object.
  PageGuard(Env& env, MDB_txn* txn, const Tables& tables);
  ~PageGuard();
  PageGuard(const PageGuard&) = delete;
  PageGuard& operator=(const PageGuard&) = delete;

  /// Checks the pages that lead to `key`. If the write `deletes`, also checks their neighbours, with which LMDB may merge them.
  void before_write(MDB_dbi table, std::string_view key, bool deletes);

 private:
  struct CheckedPage {
    std::string bytes;
    std::optional<TreePage> page;  ///< refers to `bytes`
  };

  void check_path(const Tree& tree, std::string_view key, bool deletes);
  const TreePage& checked(PageNumber number, unsigned level);

  Env& env_;
  PageNumber last_page_ = 0;
  std::map<MDB_dbi, Tree> trees_;
  std::unordered_map<PageNumber, CheckedPage> pages_;
};

}  // namespace inkmesh::store
