// Copies the records of a data.mdb into a new one, also from a damaged file: each intact record is kept.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "store/lmdb/lmdb_env.h"

namespace inkmesh::store {

struct CopyProgress {
  std::atomic<std::uint64_t> records{0};
  std::atomic<std::uint64_t> records_total{0};
};

/// `from`: a data.mdb that no process changes. The copy gets missing heads and ops from the strokes, and is marked as incomplete,
/// so that the node compares it with its peers. A damaged stroke is left out, and reads report it as damaged.
/// The index is left out, too. Throws StoreError.
void copy_records(const std::string& from, const Env& to, CopyProgress& progress);

/// To LMDB a disk that fills up during a commit looks like a broken one. So this reserves room for `bytes` more before it.
void reserve_for_commit(const Env& env, std::uint64_t bytes);
/// Gives back the reserved room that is not used, and flushes the file.
void trim_file(const Env& env);

}  // namespace inkmesh::store
