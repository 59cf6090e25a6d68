// All strokes of a node in LMDB tables. docs/internals/storage_format.md describes them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "inkmesh/types.h"
#include "store/common/disk_store.h"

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

/// Strokes that a store before this one has, and that this one may lack: see TableStore::ask_with().
struct NewerStrokes {
  std::vector<StoredHead> heads;  ///< in any order. An origin may be there twice
  Strokes deletions;              ///< of kDeletionsChannel
};

/// A store that writes straight to its tables. It adds what only a write-ahead log before it, or a backup, needs.
class TableStore : public DiskStore {
 public:
  /// Always 0, because the write-ahead log counts the appends.
  std::uint64_t position() const final {
    return 0;
  }
  /// The tables have each stroke as soon as it is stored.
  bool await_tables(MonotonicMs /*asked_ms*/) final {
    return true;
  }
  IndexAnswer ask(const IndexQuery& query) final {
    return ask_with(query, {});
  }
  /// Answers as if the store had the `newer` strokes, too.
  virtual IndexAnswer ask_with(const IndexQuery& query, const NewerStrokes& newer) = 0;

  /// Like append(), and stores `entries` in the same commit.
  virtual WriteOutcome append_with_meta(const std::vector<const Append*>& groups,
                                        const std::vector<MetaEntry>& entries) = 0;
  /// For strokes behind lost ones, at the start: like append(), but numbers may be missing before these. Reads report them as damaged.
  virtual WriteOutcome append_after_loss(const Append& strokes) = 0;

  /// For a backup: adds strokes for which the log has gaps to the history. Each group is in order, and of one origin in a channel.
  /// `removed_at`: see Compact.
  virtual WriteOutcome add_to_history(const std::vector<Strokes>& groups, std::uint64_t removed_at) = 0;
};

/// Opens or creates the store, and makes its index if that is missing or outdated. Throws StoreError if the folder is in use, on a network file system, another node's,
/// written in a newer format or visibly damaged.
std::unique_ptr<TableStore> open_lmdb_store(const LmdbSettings& settings);

}  // namespace inkmesh::store
