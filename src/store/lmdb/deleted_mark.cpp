#include "store/lmdb/deleted_mark.h"

#include <charconv>
#include <string>
#include <string_view>

#include "store/lmdb/lmdb_env.h"

namespace inkmesh::store {
namespace {

/// The key of kDeletedEntry in the table meta.
constexpr std::string_view kDeletedKey = "note:deleted";

}  // namespace

void set_deleted_since(MDB_txn* txn, unsigned meta, TimeUs since_us) {
  put(txn, meta, kDeletedKey, since_us == 0 ? std::string() : std::to_string(since_us));
}

void mark_deleted(MDB_txn* txn, unsigned meta, TimeUs now_us) {
  if (Changes* const changes = changes_of(txn)) changes->has_deleted = true;
  if (deleted_since(txn, meta) == 0) set_deleted_since(txn, meta, now_us);
}

TimeUs deleted_since(MDB_txn* txn, unsigned meta) {
  std::string_view text;
  if (!get(txn, meta, kDeletedKey, text)) return 0;
  TimeUs since = 0;
  std::from_chars(text.data(), text.data() + text.size(), since);
  return since;
}

}  // namespace inkmesh::store
