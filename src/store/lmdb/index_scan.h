// The contents of the index, computed from the other tables. A store uses them to make the index, and to answer without it.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "inkmesh/index.h"
#include "store/lmdb/lmdb_env.h"

namespace inkmesh::store {

/// The tables, as one transaction sees them.
struct TablesView {
  MDB_txn* txn = nullptr;
  const Tables& tables;
  const std::string& folder;  ///< for errors
};

/// By origin. Throws DamagedHead.
std::vector<StoredHead> stored_heads(const TablesView& view, const Channel& channel);

/// Keys and values of the index, ordered by key.
using IndexRecords = std::vector<std::pair<std::string, std::string>>;
/// The entries of the channels in that range. Reads all heads. Throws DamagedHead, and StoreError if heads are missing.
IndexRecords scan_channels(const TablesView& view, HashRange range);
/// The deletions of drawings in that range. Reads all of kDeletionsChannel, and leaves damaged strokes out.
IndexRecords scan_deletions(const TablesView& view, HashRange range);

}  // namespace inkmesh::store
