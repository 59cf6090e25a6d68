// Reads the history of a channel: its removed strokes, in the table `removed`. A damaged record is left out.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "inkmesh/effect.h"
#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"
#include "store/common/store.h"
#include "store/lmdb/lmdb_env.h"
#include "store/lmdb/run_reader.h"

namespace inkmesh::store {

/// The strokes of the channel that no history may show. Throws LmdbError if the record is damaged.
RangeSet forgotten_in(MDB_txn* txn, const Tables& tables, const Channel& channel);
/// True if the channel's record is the placeholder that stores of 1.0.0 and earlier have in place of over 20,000 ranges. Until
/// WriteBatch::forget() replaces it, forgotten_in() reads the channel's whole log.
bool has_forgotten_placeholder(MDB_txn* txn, const Tables& tables, const Channel& channel);

class RemovedStrokes {
 public:
  /// `read`: what is read. It must outlive the object, as the transaction must.
  RemovedStrokes(MDB_txn* txn, const Tables& tables, const Read& read);

  /// Adds an entry of the log, or what the history has in its place. `after`: the last number that the reader has. Returns false when
  /// the page is full.
  bool add(const StrokePtr& entry, Seq after, Page& page);
  /// Adds the history's strokes of an origin with numbers past `after`, up to `last`. Returns false when the page is full.
  /// `removed_at`: see ReadDone.
  bool add_alone(const Origin& origin, Seq after, Seq last, Page& page, std::vector<std::uint64_t>& removed_at);

  const RangeSet& forgotten() const {
    return forgotten_;
  }

 private:
  StrokePtr next(const Origin& origin, Seq first, Seq last);

  const Read& read_;
  std::optional<TableCursor> cursor_;  ///< nothing: the store has no history
  const RangeSet forgotten_;
  Origin origin_;
  std::optional<RunReader> log_;  ///< of origin_
};

}  // namespace inkmesh::store
