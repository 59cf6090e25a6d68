#include "store/lmdb/meta_checksums.h"

#include <cstring>

#include "store/common/record.h"
#include "store/lmdb/index_records.h"
#include "store/lmdb/lmdb_env.h"

namespace inkmesh::store {
namespace {

// The value: checksum:u64 commit:u64, then the checksum:u64 of each other record, in the order of their keys.
constexpr std::size_t kFieldBytes = sizeof(std::uint64_t);

std::string checksum_of_meta(std::string_view key, std::string_view value) {
  return with_checksum(key, value).substr(0, kFieldBytes);
}

std::string encode_checksums(const MetaRecords& records, std::uint64_t commit) {
  std::string body(reinterpret_cast<const char*>(&commit), sizeof commit);
  for (const auto& [key, value] : records) {
    if (key != kChecksumsKey) body += checksum_of_meta(key, value);
  }
  return with_checksum(kChecksumsKey, body);
}

/// True if the checksums among `records` include that of `record`, even if they are damaged elsewhere.
bool is_listed_in(const MetaRecords& records, const MetaRecords::value_type& record) {
  const auto list = records.find(kChecksumsKey);
  return list != records.end() && list->second.find(checksum_of_meta(record.first, record.second)) != std::string::npos;
}

/// True if a program without these checksums has made the commit.
bool is_of_other_program(const MetaRecords& records, std::uint64_t commit) {
  const auto written_by = commit_of_checksums(records);
  if (!written_by) return records.count(kChecksumsKey) == 0;
  // A rewrite by release 0.3.0 numbers the commits from 1 again, so the numbers can agree by chance. Its index stamp differs.
  const auto stamp = records.find(kStampKey);
  return *written_by != commit ||
         (stamp != records.end() && is_index_intact(stamp->first, stamp->second) && !is_listed_in(records, *stamp));
}

MetaRecords read_meta_table(MDB_txn* txn, MDB_dbi meta) {
  constexpr std::size_t value_bytes_max = std::size_t{16} << 20;
  MetaRecords records;
  TableCursor cursor(txn, meta);
  for (auto record = cursor.find(MDB_FIRST); record; record = cursor.find(MDB_NEXT)) {
    if (record->value.size() > value_bytes_max || (!records.empty() && record->key <= records.rbegin()->first)) break;
    records.emplace_hint(records.end(), record->key, record->value);
  }
  if (records.size() != entry_count(txn, meta)) throw LmdbError(MDB_CORRUPTED, "cannot read the table meta");
  return records;
}

}  // namespace

void write_meta_checksums(MDB_txn* txn, MDB_dbi meta) {
  put(txn, meta, kChecksumsKey, encode_checksums(read_meta_table(txn, meta), mdb_txn_id(txn)));
}

void check_meta_checksums(MDB_txn* txn, MDB_dbi meta, std::uint64_t commit) {
  if (!is_meta_intact(read_meta_table(txn, meta), commit))
    throw LmdbError(MDB_CORRUPTED, "the table meta has a wrong checksum");
}

std::optional<std::uint64_t> commit_of_checksums(const MetaRecords& records) {
  const auto list = records.find(kChecksumsKey);
  if (list == records.end() || list->second.size() < 2 * kFieldBytes || !is_intact(list->first, list->second))
    return std::nullopt;
  std::uint64_t commit = 0;
  std::memcpy(&commit, list->second.data() + kFieldBytes, sizeof commit);
  return commit;
}

bool is_meta_intact(const MetaRecords& records, std::uint64_t commit) {
  return is_of_other_program(records, commit) ||
         records.find(kChecksumsKey)->second == encode_checksums(records, commit);
}

MetaRecords intact_meta(const MetaRecords& records, std::uint64_t commit, const MetaRecords& before) {
  const bool has_list = commit_of_checksums(records).has_value();
  if (has_list ? is_of_other_program(records, commit) : is_of_other_program(before, commit - 1)) return records;
  MetaRecords intact;
  for (const MetaRecords* candidates : {&records, &before}) {
    for (const auto& record : *candidates) {
      // If the checksums themselves are lost, a value that is one commit old is better than none.
      if (is_listed_in(records, record) || (!has_list && is_listed_in(before, record))) intact.insert(record);
    }
  }
  return intact;
}

}  // namespace inkmesh::store
