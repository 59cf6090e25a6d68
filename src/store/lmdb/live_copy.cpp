#include "store/lmdb/live_copy.h"

#include <algorithm>
#include <utility>

#include "store/common/record.h"
#include "store/lmdb/deleted_mark.h"
#include "store/lmdb/index_records.h"
#include "store/lmdb/store_copy.h"
#include "store/lmdb/store_identity.h"
#include "store/lmdb/store_upgrade.h"

namespace inkmesh::store {
namespace {

/// A flush of so much delays those of the write-ahead log by some milliseconds.
constexpr std::uint64_t kCopiedBytesPerStep = std::uint64_t{4} << 20;
/// A changed record may touch a page on each level of its tree, and split it.
constexpr std::uint64_t kPagesPerChange = 4;

}  // namespace

LiveCopy::LiveCopy(const Env& from, SnapshotPool& snapshots, const Tables& tables, const std::string& folder,
                   std::uint64_t map_bytes)
    : from_(from), snapshots_(snapshots), tables_(tables), to_(std::make_unique<Env>(folder, map_bytes)) {
  WriteTxn txn(*to_);
  {
    const auto snapshot = snapshots_.take();
    for (const auto& [name, handle] : tables.by_name()) {
      Table table{name, handle};
      if (table.from == 0) continue;
      check(mdb_dbi_open(txn.get(), table.name, MDB_CREATE, &table.to), "cannot create a table");
      copied_.push_back(table);
      progress_.records_total += entry_count(snapshot->txn, table.from);
    }
    constexpr MDB_dbi root = 1;
    if (entry_count(snapshot->txn, root) != copied_.size())
      throw StoreError("data.mdb has tables that this process does not use. Start the release that has written them");
  }
  commit(txn);
}

void LiveCopy::commit(WriteTxn& txn) {
  reserve_for_commit(*to_, std::exchange(bytes_, 0));
  txn.commit();
}

/// About what the step adds to the new file at most.
std::uint64_t LiveCopy::bytes_of_step(const Changes::Keys& changed) {
  const auto snapshot = snapshots_.take();
  std::uint64_t bytes = 2 * kCopiedBytesPerStep + changed.size() * kPagesPerChange * to_->page_bytes();
  for (const auto& [table, key] : changed) {
    if (std::string_view value; get(snapshot->txn, table, key, value)) bytes += value.size();
  }
  return bytes;
}

void LiveCopy::step(const Changes::Keys& changed) {
  to_->make_room(bytes_of_step(changed));
  WriteTxn txn(*to_);
  {
    const auto snapshot = snapshots_.take();
    copy_changed(snapshot->txn, txn.get(), changed);
    if (!is_at_end()) copy_next(snapshot->txn, txn.get());
  }
  commit(txn);
}

void LiveCopy::copy_changed(MDB_txn* from, MDB_txn* to, const Changes::Keys& changed) {
  for (const auto& [handle, key] : changed) {
    const auto is_it = [of = handle](const Table& table) { return table.from == of; };
    const auto table = std::find_if(copied_.begin(), copied_.end(), is_it);
    const auto place = static_cast<std::size_t>(table - copied_.begin());
    if (place > next_table_ || (place == next_table_ && key > last_key_)) continue;
    std::string_view value;
    if (get(from, table->from, key, value)) {
      put(to, table->to, key, value);
    } else {
      erase(to, table->to, key);
    }
    bytes_ += value.size() + kPagesPerChange * to_->page_bytes();
  }
}

void LiveCopy::copy_next(MDB_txn* from, MDB_txn* to) {
  constexpr std::uint64_t header_bytes = 16;
  TableCursor source(from, copied_[next_table_].from);
  TableCursor target(to, copied_[next_table_].to);
  auto record = last_key_.empty() ? source.find(MDB_FIRST) : source.find(MDB_SET_RANGE, last_key_);
  if (record && record->key == last_key_) record = source.find(MDB_NEXT);
  for (std::uint64_t copied = 0; record && copied < kCopiedBytesPerStep; record = source.find(MDB_NEXT)) {
    if (record->key <= last_key_) throw_damaged(from_.folder(), "a page");
    MDB_val value = to_val(record->value);
    check(target.put(record->key, value, MDB_APPEND), "cannot copy a record");
    has_expunged_ = has_expunged_ || expunged_.finds_in(from, copied_[next_table_].from, record->key, record->value);
    last_key_ = record->key;
    const std::uint64_t bytes = record->key.size() + record->value.size() + header_bytes;
    copied += bytes;
    bytes_ += 2 * bytes;
    ++progress_.records;
  }
  if (record) return;
  ++next_table_;
  last_key_.clear();
}

void LiveCopy::finish(TimeUs deleted_since_us) {
  {
    WriteTxn txn(*to_);
    {
      // With a damaged branch page LMDB skips records.
      const auto snapshot = snapshots_.take();
      check_meta_checksums(snapshot->txn, tables_.meta, mdb_txn_id(snapshot->txn));
      for (const Table& table : copied_) {
        if (entry_count(snapshot->txn, table.from) != entry_count(txn.get(), table.to))
          throw_damaged(from_.folder(), std::string("the table ") + table.name);
      }
    }
    const MDB_dbi meta = copied_.front().to;
    if (!has_expunged_) set_deleted_since(txn.get(), meta, deleted_since_us);
    if (upgrade_in(txn.get(), meta) == Upgrade::shrinking) erase(txn.get(), meta, kUpgradeKey);
    erase(txn.get(), meta, kFileKey);
    StoreIdentity(LmdbSettings{to_->folder()}).check(txn.get(), meta, to_->fd(), false, true);
    if (tables_.has_index()) write_stamp(txn.get(), meta, read_stamp(txn.get(), meta));
    write_meta_checksums(txn.get(), meta);
    commit(txn);
  }
  trim_file(*to_);
  to_.reset();
}

}  // namespace inkmesh::store
