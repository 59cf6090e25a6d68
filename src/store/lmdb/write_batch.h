// The writes of one LMDB transaction: keeps strokes, heads, ops and the index in step with each other.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "store/common/record.h"
#include "store/common/store.h"
#include "store/lmdb/index_writer.h"
#include "store/lmdb/lmdb_env.h"

namespace inkmesh::store {

/// Must be destroyed before the commit, because it has cursors. All functions throw LmdbError.
class WriteBatch {
 public:
  WriteBatch(const WriteTxn& txn, const Tables& tables, std::uint64_t page_bytes)
      : txn_(txn.get()),
        tables_(tables),
        strokes_(txn.get(), tables.strokes),
        ops_(txn.get(), tables.ops),
        index_(txn.get(), tables),
        page_bytes_(page_bytes) {}

  void append(const std::vector<Append::Item>& items);
  /// Like append(), but strokes may be missing before this one. Known strokes are ignored.
  void append_after_loss(const Append::Item& item);

  /// Does nothing past the head. An intact gap that begins earlier needs no repair: it stays.
  void repair(const Stroke& stroke);

  /// `now`: the result of core::compacted(). What it lacks goes to the history, unless `compact` or `forgotten` says otherwise.
  void replace(const Strokes& old, const Strokes& now, const Compact& compact, const RangeSet& forgotten);
  /// Adds strokes to those of the channel that are in no history (model/removal_marks.h).
  void forget(const Channel& channel, const RangeSet& removes);
  /// Deletes records of the table removed. `for_good`: a person wants their bytes to go.
  void erase_removed(const std::vector<std::string>& keys, bool for_good);

  /// After all appends: writes each head once.
  void put_heads();

  // Damaged records. What is intact stays as it is.

  /// Makes a damaged or missing head again from its strokes. Returns false when there are none.
  bool make_head(std::string_view channel, std::string_view origin);
  /// See PutToRest::Item::learned.
  void learn_hash(const StoredHead& learned);
  /// Adds the ops of a stored stroke that the table ops lacks.
  void restore_ops(const Stroke& stroke);
  /// Deletes a damaged record of a stroke or an op that no repair replaces: its key names nothing that is stored.
  void erase_stray(MDB_dbi table, std::string_view key);

  /// Deletes at most `max` entries of a table whose keys begin so. Returns the number of those that it has deleted.
  /// `for_good`: their bytes must leave the disk with the next rewrite.
  std::size_t erase_some(MDB_dbi table, std::string_view prefix, std::size_t max, bool for_good = true);
  struct Erasure {
    std::size_t records_left = 0;  ///< that the transaction may still delete
    bool for_good = true;          ///< see erase_some()
    GivenAway gone = {};
  };
  /// Deletes records of a channel, its heads last. Returns false if some may be left.
  bool erase_channel(const Channel& channel, Erasure& erasure);
  /// The history has removed strokes of the channel.
  bool has_history(const Channel& channel) const;
  void put_meta(const MetaEntry& entry);
  void erase_meta(std::string_view name);
  /// Only if the tables have an index, or get one.
  IndexWriter& index() {
    return index_;
  }
  /// After all writes: brings the index up to date.
  void finish();

  /// The number of channels whose first stroke is in this batch.
  std::uint64_t new_channels() const {
    return new_channels_.size();
  }

  /// The channels of strokes whose op is known from another one.
  std::vector<Channel> take_duplicates() {
    return std::move(duplicates_);
  }

  /// An upper bound of the number of pages that the commit writes.
  std::uint64_t pages_max() const;

 private:
  using Items = std::vector<Append::Item>::const_iterator;

  void advance_head(const Append::Item& item);
  /// For strokes of one origin in a channel, without gaps. Takes each step of put_stroke() for all of them, which
  /// fills the pages: see page_tail.h.
  void append_run(Items begin, Items end);
  /// Returns for each stroke whether its op is known from another one.
  std::vector<bool> put_ops(Items begin, Items end);

  /// How many pages of a table LMDB copies or splits for writes at so many places, of so many bytes in sequence.
  std::uint64_t pages_touched(MDB_dbi table, std::uint64_t places, std::uint64_t bytes) const;
  Head& head_of(const Stroke& stroke);
  Head stored_head(const Stroke& stroke, const Key& key);

  /// The table has no heads of this batch yet.
  void count_channel(const Channel& channel);
  void put_stroke(const Stroke& stroke);
  void forget_removed_by(const Stroke& stroke);
  void put_record(const Stroke& stroke, bool duplicate);
  void put_removed(const Stroke& stroke, std::uint64_t removed_at);

  /// Deletes the records whose (last) number is in that range.
  void erase_records(const Channel& channel, const Origin& origin, NumberRange seqs);

  /// The intact record of that origin which has this number; null: there is none.
  StrokePtr record_with(const Stroke& of, Seq seq);

  /// If the stored gap after `last` begins before its end, it keeps the rest.
  void cut_gap(const Stroke& last);

  /// Notes that these ops of a client belong to removed strokes. Ranges that touch become one.
  void remove_ops(const Channel& channel, const ClientName& client, NumberRange ops);

  /// Adds the stroke's op, if it has one that is not known. Returns true when it is known from another stroke.
  bool put_op(const Stroke& stroke);

  /// The op was just put at the place of ops_. If the next entry is a range of removed ops around it, it is taken back.
  bool is_removed(const Key& op);

  MDB_txn* const txn_;
  const Tables& tables_;
  TableCursor strokes_;
  TableCursor ops_;
  IndexWriter index_;
  std::set<Channel, std::less<>> new_heads_;  ///< the channels that have some, or fewer
  std::string value_;                         ///< a buffer
  const std::uint64_t page_bytes_;
  /// By their keys. Those of the strokes so far.
  std::map<std::string, Head, std::less<>> heads_;
  // A run of strokes of one origin needs one look-up.
  Channel last_channel_;
  Origin last_origin_;
  Head* last_head_ = nullptr;
  std::unordered_set<Channel> new_channels_;
  std::vector<Channel> duplicates_;
  std::uint64_t puts_ = 0;
  std::uint64_t long_pages_ = 0;
  std::uint64_t freed_pages_ = 0;  ///< of deleted records, at most
  std::uint64_t stroke_bytes_ = 0;
  std::uint64_t removed_bytes_ = 0;  ///< written to the table removed
};

}  // namespace inkmesh::store
