#include "store/lmdb/expunged_finder.h"

#include <algorithm>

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
    forgotten_ = forgotten_in(txn, tables_, channel_);
  }
  if (!core::removes_for_good(forgotten_, core::kExpunged)) return false;
  const RunEntries run = decode_run(table == tables_.strokes ? RecordKind::strokes : RecordKind::history, key, value);
  return std::any_of(run.begin(), run.end(), [this](const RunEntry& entry) {
    const Stroke& stroke = *entry.stroke;
    return !stroke.data.empty() && core::is_marked(forgotten_, stroke.origin, stroke.seq, core::kExpunged);
  });
}

}  // namespace inkmesh::store
