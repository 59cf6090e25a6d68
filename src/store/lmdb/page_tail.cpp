#include "store/lmdb/page_tail.h"

#include "store/common/record.h"

namespace inkmesh::store {

PageTail::PageTail(TableCursor& table, std::string_view first, std::uint64_t page_bytes) : table_(table) {
  // Keys point into the map. For a page that the transaction has copied the answer can be wrong, which only costs space.
  const auto page_of = [page_bytes](const Record& record) {
    return reinterpret_cast<std::uintptr_t>(record.key.data()) / page_bytes;
  };
  if (!table.find(MDB_SET_RANGE, first)) return;
  const auto before = table.find(MDB_PREV);
  if (!before) return;
  for (auto record = table.find(MDB_NEXT); record && page_of(*record) == page_of(*before);
       record = table.find(MDB_NEXT)) {
    // Under a damaged key a record could replace another one.
    const bool can_move = record->key.size() + record->value.size() < page_bytes / 2 &&
                          is_intact(record->key, record->value) && !same_author(record->key, first);
    if (!can_move) {
      records_.clear();
      return;
    }
    records_.emplace_back(record->key, record->value);
  }
  for (const auto& [key, value] : records_) {
    if (table.find(MDB_SET_KEY, key)) table.erase(key);
  }
}

void PageTail::put_back() {
  for (const auto& [key, value] : records_) {
    MDB_val bytes = to_val(value);
    check(table_.put(key, bytes, 0), "cannot write to a table");
  }
  records_.clear();
}

}  // namespace inkmesh::store
