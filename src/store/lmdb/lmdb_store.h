// All strokes of a node in LMDB tables. docs/internals/storage_format.md describes them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "inkmesh/types.h"
#include "store/common/store.h"

namespace inkmesh::store {

/// LmdbSettings::node of the store in a backup folder. No node can have this id.
inline constexpr const char* kBackupOwner = "(backup)";

/// Within a node's folder: where `inkmesh restore` prepares the store.
inline constexpr const char* kRestoringFolder = "/restoring";

struct LmdbSettings {
  std::string path;                  ///< a folder; created if it is missing
  std::uint64_t map_size_bytes = 0;  ///< the limit for data.mdb. Its map grows with it
  /// The node whose store this is: written into a new store, compared with an existing one. Empty: not checked.
  NodeId node = {};
  /// Called again and again while the index is made, with the part that is done: 0 to 100. May be empty, and may throw.
  std::function<void(unsigned percent)> on_indexing = {};
  bool adopts_backup = false;  ///< a store of kBackupOwner becomes that of `node`
  bool reads_ahead = true;     ///< false: the kernel reads only the pages that are used, and not their neighbours
};

/// Opens or creates the store, and makes its index if that is missing or outdated. Throws StoreError if the folder is in use, on a network file system, another node's,
/// written in a newer format or visibly damaged.
std::unique_ptr<Store> open_lmdb_store(const LmdbSettings& settings);

}  // namespace inkmesh::store
