// Finds strokes that a person has removed permanently, and that still await compaction.
#pragma once

#include <string_view>

#include "inkmesh/range_set.h"
#include "inkmesh/types.h"
#include "store/lmdb/lmdb_env.h"

namespace inkmesh::store {

/// For one pass over the tables in key order. It reads a channel's removals at the channel's first record, so it misses later ones.
class ExpungedFinder {
 public:
  /// `tables` must outlive the object.
  explicit ExpungedFinder(const Tables& tables) : tables_(tables) {}

  /// True if this record of `table` has the data of such a stroke. Throws StoreError.
  bool finds_in(MDB_txn* txn, MDB_dbi table, std::string_view key, std::string_view value);

 private:
  const Tables& tables_;
  Channel channel_;
  RangeSet forgotten_;  ///< of channel_
};

}  // namespace inkmesh::store
