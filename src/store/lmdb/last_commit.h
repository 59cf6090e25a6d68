// Finds the last commit of a damaged data.mdb, for its repair.
#pragma once

#include <cstdint>
#include <optional>

#include "store/lmdb/file_outline.h"

namespace inkmesh::store {

/// The outline of the last commit, corrected as far as the rest of the file allows. Its `meta` has only intact records, and its `tables`
/// no damaged names. Nothing: both commit pages are destroyed.
std::optional<Outline> find_last_commit(PageFile& file, std::uint64_t file_bytes);

}  // namespace inkmesh::store
