// The contents of the index, computed from the other tables. A store uses them to make the index, and to answer without it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "inkmesh/index.h"
#include "store/common/record.h"
#include "store/lmdb/lmdb_env.h"

namespace inkmesh::store {

/// The tables, as one transaction sees them.
struct TablesView {
  MDB_txn* txn = nullptr;
  const Tables& tables;
  const std::string& folder;  ///< for errors
};

/// Calls `visit(key, head)` for the heads from the key `from` on, while their keys begin with `prefix` and it returns true.
/// Throws DamagedHead, also for the records on both sides: a damaged key can end a scan early or mislead the search, and
/// is then one of these two.
template <typename Visit>
void for_each_head(TableCursor& heads, const std::string& folder, std::string_view prefix, std::string_view from,
                   const Visit& visit) {
  const auto decode = [&folder](const Record& record) {
    const auto head = decode_head(record.key, record.value);
    if (!head) throw DamagedHead(folder, record.key);
    return *head;
  };
  const auto found = heads.find(MDB_SET_RANGE, from);
  const auto before = heads.find(found ? MDB_PREV : MDB_LAST);
  if (before) decode(*before);
  // A damaged branch page has misled the search.
  if (found && found->key < from) throw DamagedHead(folder, found->key);
  if (before && before->key >= from) throw DamagedHead(folder, before->key);
  if (!found) return;
  for (auto record = heads.find(before ? MDB_NEXT : MDB_FIRST); record; record = heads.find(MDB_NEXT)) {
    const Head head = decode(*record);
    if (record->key.substr(0, prefix.size()) != prefix || !visit(record->key, head)) return;
  }
}

/// By origin. Throws DamagedHead.
std::vector<StoredHead> stored_heads(const TablesView& view, const Channel& channel);

/// Keys and values of the index, ordered by key.
using IndexRecords = std::vector<std::pair<std::string, std::string>>;
/// The entries of the channels in that range. Reads all heads. Throws DamagedHead, and StoreError if heads are missing.
IndexRecords scan_channels(const TablesView& view, HashRange range);
/// The deletions of drawings in that range. Reads all of kDeletionsChannel, and leaves damaged strokes out.
IndexRecords scan_deletions(const TablesView& view, HashRange range);
/// The same for revocations, by the first 8 bytes of their digests.
IndexRecords scan_revocations(const TablesView& view, HashRange range);

}  // namespace inkmesh::store
