#include "store/lmdb/expunged_finder.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "model/removal_marks.h"
#include "store/common/record.h"
#include "store/lmdb/removed_strokes.h"

namespace inkmesh::store {

bool ExpungedFinder::finds_in(MDB_txn* txn, MDB_dbi table, std::string_view key, std::string_view value) {
  if (table != tables_.strokes && table != tables_.removed) return false;
  const auto names = names_in_key(key, sizeof(Seq));
  if (!names) return false;
  if (names->channel != channel_) {
    channel_ = names->channel;
    forgotten_ = read_forgotten(txn);
  }
  if (!core::removes_for_good(forgotten_, core::kExpunged)) return false;
  const RunEntries run = decode_run(table == tables_.strokes ? RecordKind::strokes : RecordKind::history, key, value);
  return std::any_of(run.begin(), run.end(), [this](const RunEntry& entry) {
    const Stroke& stroke = *entry.stroke;
    return !stroke.data.empty() && core::is_marked(forgotten_, stroke.origin, stroke.seq, core::kExpunged);
  });
}

RangeSet ExpungedFinder::read_forgotten(MDB_txn* txn) const {
  if (std::optional<RangeSet> listed = forgotten_in(txn, tables_, channel_)) return std::move(*listed);
  // They are too many for one record, but the log's removals and gaps name them all.
  RangeSet forgotten;
  const std::string prefix(Key::of_heads(channel_).bytes());
  TableCursor log(txn, tables_.strokes);
  for (auto record = log.find(MDB_SET_RANGE, prefix); record && record->key.substr(0, prefix.size()) == prefix;
       record = log.find(MDB_NEXT)) {
    for (const RunEntry& entry : decode_run(RecordKind::strokes, record->key, record->value)) {
      if (entry.stroke->removes != nullptr) core::add_forgotten(*entry.stroke->removes, forgotten);
    }
  }
  return forgotten;
}

}  // namespace inkmesh::store
