// The checksums of the records in the table meta. They are together in a record of their own, so that the values keep
// their released form. It names its commit, so it does not apply after another program has written to the store.
#pragma once

#include <lmdb.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace inkmesh::store {

inline constexpr std::string_view kChecksumsKey = "checksums";

/// The whole table meta: keys and values.
using MetaRecords = std::map<std::string, std::string, std::less<>>;

/// After the last change that a transaction makes to the table. Throws LmdbError.
void write_meta_checksums(MDB_txn* txn, MDB_dbi meta);
/// Throws LmdbError if the table is damaged. `commit`: the number of the commit that the transaction sees.
void check_meta_checksums(MDB_txn* txn, MDB_dbi meta, std::uint64_t commit);

/// The commit that wrote the checksums. Nothing: they are missing or damaged.
std::optional<std::uint64_t> commit_of_checksums(const MetaRecords& records);
/// False if a record of that commit is damaged or missing.
bool is_meta_intact(const MetaRecords& records, std::uint64_t commit);
/// For a repair: the intact records of that commit. A damaged record is taken from the commit before, if it was the same there.
MetaRecords intact_meta(const MetaRecords& records, std::uint64_t commit, const MetaRecords& before);

}  // namespace inkmesh::store
