// The mark that tells since when the files of a store have bytes of deleted strokes. A rewrite removes these bytes (DiskStore::rewrite()).
#pragma once

#include "inkmesh/types.h"

struct MDB_txn;

namespace inkmesh::store {

/// Sets kDeletedEntry, unless it already has a time. A transaction calls this if it leaves bytes in free pages that must not stay in the
/// file: those of a deleted channel, or of permanently removed strokes. Ordinary removals and dropped extra copies set no mark.
/// `meta`: the handle of that table.
void mark_deleted(MDB_txn* txn, unsigned meta, TimeUs now_us);
/// 0: the store's files have no bytes of deleted strokes.
TimeUs deleted_since(MDB_txn* txn, unsigned meta);
void set_deleted_since(MDB_txn* txn, unsigned meta, TimeUs since_us);

}  // namespace inkmesh::store
