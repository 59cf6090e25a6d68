// Lets a run of ascending keys fill its pages. LMDB splits a full page in the middle, unless the new record is the page's last one. The
// end of one log mostly shares its page with the start of the next log, so all pages of a growing log would stay half empty:
//
//   [a1 a2 a3 b1]  + a4 ... a8   gives  [a1 a2] [a3 a4] [a5 a6] [a7 a8 b1]
//   [a1 a2 a3]     + a4 ... a8   gives  [a1 a2 a3] [a4 a5 a6] [a7 a8], and then b1 is put back
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/lmdb/lmdb_env.h"

namespace inkmesh::store {

/// The records that follow a run on its page, while they are out of their table. All functions throw LmdbError.
class PageTail {
 public:
  /// Takes them out. `first`: the run's first key, of a stroke or an op. Takes nothing if one of them is damaged or large, or has
  /// the same names as `first`.
  PageTail(TableCursor& table, std::string_view first, std::uint64_t page_bytes);

  /// After the run, in the same transaction. Until then only keys with the names of `first` may be read or written.
  void put_back();

 private:
  TableCursor& table_;
  std::vector<std::pair<std::string, std::string>> records_;  ///< keys and values
};

}  // namespace inkmesh::store
