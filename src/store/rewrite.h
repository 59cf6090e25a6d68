// The store rewrite: it removes the bytes of deleted strokes from the disk. LMDB reuses the pages of deleted records
// without clearing them, and its file never shrinks. So all records are copied into a new file, which then replaces
// data.mdb. A small store is rewritten when a node starts, before it is used. A damaged file is repaired in the same way. Larger
// stores are rewritten while they are in use (Store::rewrite(), live_copy.h).
// docs/internals/storage_format.md describes the steps.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "inkmesh/types.h"
#include "store/lmdb/lmdb_store.h"
#include "store/wal/wal_store.h"

namespace inkmesh::store {

struct OpenedStore {
  std::unique_ptr<WalStore> store;
  bool is_rewritten = false;
  /// data.mdb was damaged. A new file has all its intact records, and the node gets the others from its peers.
  bool is_repaired = false;
  /// Why a rewrite was given up, and the remedy. Empty: none was.
  std::string rewrite_failure;
  std::uint64_t file_bytes_before = 0;  ///< of data.mdb; 0 when no rewrite was due
};

/// Opens or creates the store of a node like open_store(). Rewrites it before, if it has bytes of deleted strokes and is so small that
/// this takes a fraction of a second.
OpenedStore open_rewritten_store(const LmdbSettings& settings, const ContinueRewrite& go_on);

}  // namespace inkmesh::store
