// The writes of one LMDB transaction: keeps strokes, heads, ops and the index in step with each other.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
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
#include "store/lmdb/op_table.h"
#include "store/lmdb/run_writer.h"

namespace inkmesh::store {

/// Must be destroyed before the commit, because it has cursors. All functions throw LmdbError.
class WriteBatch {
 public:
  WriteBatch(const WriteTxn& txn, const Tables& tables, std::uint64_t page_bytes)
      : txn_(txn.get()),
        tables_(tables),
        sizes_(txn.get(), tables),
        strokes_(txn.get(), tables, RecordKind::strokes, page_bytes, sizes_),
        ops_(txn.get(), tables, page_bytes),
        index_(txn.get(), tables, sizes_),
        page_bytes_(page_bytes) {}

  void append(const std::vector<Append::Item>& items);
  /// Like append(), but strokes may be missing between these. Known strokes are ignored.
  void append_after_loss(const std::vector<Append::Item>& items);

  /// Does nothing past the head. An intact gap that begins earlier needs no repair: it stays.
  void repair(const StrokePtr& stroke);

  /// `now`: the result of core::compacted(). What it lacks goes to the history, unless `compact` or `forgotten` says otherwise.
  void replace(const Strokes& old, const Strokes& now, const Compact& compact, const RangeSet& forgotten);
  /// Adds strokes to those of the channel that are in no history (model/removal_marks.h).
  void forget(const Channel& channel, const RangeSet& removes);
  /// Deletes strokes from the history. `for_good`: a person wants their bytes to go.
  void erase_removed(const Channel& channel, const RangeSet& strokes, bool for_good);

  /// After all appends: writes each head once.
  void put_heads();

  // Damaged records. What is intact stays as it is.

  /// Makes a damaged or missing head again from its strokes. Returns false when there are none.
  bool make_head(std::string_view channel, std::string_view origin);
  /// See PutToRest::Item::learned.
  void learn_hash(const StoredHead& learned);
  /// Adds the ops of a stored stroke that the table ops lacks.
  void restore_ops(const Stroke& stroke);
  /// Deletes a damaged run that no repair replaces, because its key names nothing that is stored.
  void erase_stray_run(std::string_view key);
  /// Replaces a damaged record of ops by the ops of its channel's strokes.
  void make_ops(std::string_view key);

  struct Erasure {
    std::size_t records_left = 0;  ///< that the transaction may still delete
    bool for_good = true;          ///< their bytes must leave the disk with the next rewrite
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
  SizeChanges& sizes() {
    return sizes_;
  }
  // For writes that change no stroke of a drawing.
  MDB_txn* txn() const {
    return txn_;
  }
  RunWriter& strokes() {
    return strokes_;
  }
  OpWriter& ops() {
    return ops_;
  }
  /// Only if the table removed exists.
  RunWriter& history();
  /// After all writes: writes what waits, and brings the index up to date.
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
  struct MovedHeads {
    std::uint64_t hash_change = 0;
    bool has_removals = false;
  };

  /// Before the head is written: notes what finish() has to tell the index.
  void note_head(std::string_view key, const Head& head);
  void advance(Head& head, const Append::Item& item);
  Head& head_of(const Stroke& stroke);
  Head stored_head(const Stroke& stroke, const Key& key);

  /// The table has no heads of this batch yet.
  void count_channel(const Channel& channel);
  /// Stores new strokes and gaps, with their ops and their effects on the index. `log`: ascending, of one origin in a channel, not empty.
  void put_log(RunEntries log);
  void put_ops(RunEntries& log);
  void put_forgotten(const Channel& channel, const RangeSet& more);
  void restore_ops(std::string_view channel);
  /// Deletes records of a table whose keys begin so, and returns their number.
  std::size_t erase_some(MDB_dbi table, std::string_view prefix, Erasure& erasure);

  MDB_txn* const txn_;
  const Tables& tables_;
  SizeChanges sizes_;
  RunWriter strokes_;
  OpWriter ops_;
  std::optional<RunWriter> history_;
  IndexWriter index_;
  std::set<Channel, std::less<>>
      new_heads_;  ///< channels with new, mended or erased heads: all their heads are read again
  std::map<Channel, MovedHeads>
      moved_heads_;  ///< channels in which known origins have continued, which needs no such read
  const std::uint64_t page_bytes_;
  /// By their keys. Those of the strokes so far.
  std::map<std::string, Head, std::less<>> heads_;
  std::map<Channel, RangeSet> forgotten_;  ///< of forget(), so that finish() writes each channel's record once
  std::unordered_set<Channel> new_channels_;
  std::vector<Channel> duplicates_;
  std::uint64_t other_pages_ = 0;  ///< at most, for writes that pages_max() does not count otherwise
};

}  // namespace inkmesh::store
