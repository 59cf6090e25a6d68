// The upgrade of a store from formats 2 to 4. Old records stay readable, so the start only notes that the upgrade is due. Small
// transactions then pack the records in place, which frees pages even on a full disk, and a rewrite returns those pages to the file system.
// Each transaction also records how far the upgrade has come.
#pragma once

#include <string_view>

#include "store/lmdb/lmdb_env.h"

namespace inkmesh::store {

/// In the table meta, until the upgrade has ended: a digit for the table that is being packed, then the next key in that table.
inline constexpr std::string_view kUpgradeKey = "upgrade";
inline constexpr std::string_view kUpgradeStart = "0";

Upgrade upgrade_in(MDB_txn* txn, MDB_dbi meta);

}  // namespace inkmesh::store
