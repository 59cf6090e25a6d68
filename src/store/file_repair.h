// Repairs a damaged data.mdb before the store is used: all intact records are copied into a new file, which then replaces it. Deleted
// bytes are removed while the store is in use (DiskStore::rewrite()). docs/internals/storage_format.md describes both.
#pragma once

#include <memory>

#include "store/lmdb/lmdb_store.h"
#include "store/wal/wal_store.h"

namespace inkmesh::store {

struct OpenedStore {
  std::unique_ptr<WalStore> store;
  /// data.mdb was damaged. A new file has all its intact records, and the node gets the others from its peers.
  bool is_repaired = false;
};

/// Opens or creates the store of a node like open_store(), and first repairs it if it is damaged. Throws StoreError if that fails, or if
/// `go_on` ends it.
OpenedStore open_repaired_store(const LmdbSettings& settings, const ContinueRewrite& go_on);

}  // namespace inkmesh::store
