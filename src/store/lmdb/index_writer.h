// The writes to the index in one transaction: keeps its entries, times, sums, sizes and stamp in step with each other.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/lmdb/index_records.h"
#include "store/lmdb/index_scan.h"
#include "store/lmdb/size_changes.h"

namespace inkmesh::store {

/// Only for tables with an index, which may be being made. All functions throw LmdbError.
class IndexWriter {
 public:
  IndexWriter(MDB_txn* txn, const Tables& tables, SizeChanges& sizes) : txn_(txn), tables_(tables), sizes_(sizes) {}

  /// The channel has these heads now; none: it is erased.
  void set_heads(const Channel& channel, const std::vector<StoredHead>& heads);
  /// Heads of the channel were replaced, which flips the bits `hash_change` of its state hash. False: the channel has no entry.
  bool move_heads(const Channel& channel, std::uint64_t hash_change, bool has_removals);
  /// `name`: a core::DeletedName.
  void add_deletion(std::string_view name, const DeletionPlace& place);
  void add_revocation(const Revocation& revocation, const DeletionPlace& place);
  /// Strokes of the drawing with that channel_hash() were removed permanently (model/removal_notice.h).
  void add_notice(std::uint64_t hash);
  void put_to_rest(const PutToRest::Item& item);
  /// Notes that the channel's strokes are about to be erased. False: it has none.
  bool begin_to_give(const GiveAway::Item& item);
  /// Deletes some sums of other lists than the query's, and computes some of its own.
  void continue_sums(const SumRanges& query);

  // A new index.

  /// Empties the table.
  void clear();
  /// A record of scan_channels(). It follows all records so far, so the pages get full.
  void append_entry(const Record& record);
  /// After all of these: puts up to `max` entries from that key on into the feed. Returns the next key; empty: there is none.
  std::string append_changes(const std::string& from, std::size_t max);
  /// After that: for each one that is changed.
  void list_as_changed(const Channel& channel);

  /// At the end of each transaction.
  void finish();
  /// Records and their bytes, so far.
  std::uint64_t writes() const {
    return writes_;
  }
  std::uint64_t bytes() const {
    return bytes_;
  }

 private:
  struct KeptSums {
    SummedList summed;
    Sharing sharing;
  };

  void write(MDB_dbi table, const std::string& key, const std::string& value);
  void remove(MDB_dbi table, std::string_view key);
  std::optional<IndexEntry> entry(const Channel& channel) const;
  void replace(const Channel& channel, const std::optional<IndexEntry>& before, std::optional<IndexEntry> after);
  void resize_drawing(const Channel& channel, std::uint64_t was_bytes, std::uint64_t bytes);
  void renumber(const Channel& channel, const IndexEntry& was, IndexEntry* is);
  std::uint64_t add_change(const ChangeRecord& change);
  std::uint64_t next_number();
  void append(const std::string& key, const std::string& value);
  void add_to_sums(const KeptSums& kept, std::uint64_t hash, const RangeSum& change);
  bool delete_some_sums(SummedList stale);
  void compute_some_sums(SummedList summed);
  void write_list(const SummedList& summed);

  MDB_txn* const txn_;
  const Tables& tables_;
  SizeChanges& sizes_;
  std::optional<std::vector<KeptSums>> kept_;  ///< read when a channel changes
  std::map<std::string, RangeSum> sum_changes_;
  std::optional<core::FeedNumbers> numbers_;  ///< read when one is given out
  std::uint64_t more_channels_ = 0;           ///< also less
  std::uint64_t more_deletions_ = 0;
  std::uint64_t writes_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace inkmesh::store
