// How one transaction changes the sizes of channels (model/drawing_size.h). The index has a channel's size as the sum over its runs.
//
// A store of an earlier release has no sizes, and neither has a new index. Its runs are then measured in the order of their keys while the
// store is in use. A run counts once that pass has come by, so each one counts exactly once, whatever is written meanwhile.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "store/common/run_record.h"
#include "store/lmdb/lmdb_env.h"

namespace inkmesh::store {

/// In the table meta: a digit for the table that is being measured, then the next key in that table. Missing: the pass has not begun.
inline constexpr std::string_view kMeasuredKey = "measured";

/// True if the index has the sizes of all runs.
bool is_measured(MDB_txn* txn, const Tables& tables);

/// All functions throw LmdbError.
class SizeChanges {
 public:
  using Iterator = RunEntries::const_iterator;

  /// `tables` must outlive the object.
  SizeChanges(MDB_txn* txn, const Tables& tables);

  /// A run with that key and these entries is written.
  void add(RecordKind kind, std::string_view key, Iterator begin, Iterator end);
  /// The same run is deleted.
  void subtract(RecordKind kind, std::string_view key, const RunEntries& entries);
  /// Continues the pass for some milliseconds. Returns the number of runs that it has read.
  std::size_t measure_next();

  /// By how many bytes the channel has shrunk so far.
  std::uint64_t freed(const Channel& channel) const;
  /// The size of a channel that had `bytes`. Forgets its change.
  std::uint64_t apply(const Channel& channel, std::uint64_t bytes);
  /// A channel whose change was not applied; null: there is none.
  const Channel* next() const {
    return changes_.empty() ? nullptr : &changes_.begin()->first;
  }

 private:
  bool counts(RecordKind kind, std::string_view key) const;
  void change(Iterator begin, Iterator end, std::int64_t sign);

  MDB_txn* const txn_;
  const Tables& tables_;
  std::string place_;  ///< see kMeasuredKey
  std::map<Channel, std::int64_t> changes_;
};

}  // namespace inkmesh::store
