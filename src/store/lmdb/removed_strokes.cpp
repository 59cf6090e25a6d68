#include "store/lmdb/removed_strokes.h"

#include "model/gaps.h"
#include "model/removal_marks.h"
#include "store/common/record.h"

namespace inkmesh::store {

std::optional<RangeSet> forgotten_in(MDB_txn* txn, const Tables& tables, const Channel& channel) {
  const Key key = Key::of_heads(channel);
  std::string_view value;
  if (tables.removed == 0 || !get(txn, tables.removed, key.bytes(), value)) return RangeSet();
  std::optional<RangeSet> forgotten = decode_forgotten(key.bytes(), value);
  // Without this record, strokes that await compaction would be served although they were removed permanently.
  if (!forgotten) throw LmdbError(MDB_CORRUPTED, "a record of permanent removals has a wrong checksum");
  if (*forgotten == everything()) forgotten.reset();
  return forgotten;
}

RangeSet everything() {
  return RangeSet({{"*", {{1, 1}}}});
}

RemovedStrokes::RemovedStrokes(MDB_txn* txn, const Tables& tables, const Read& read)
    : read_(read), forgotten_(forgotten_in(txn, tables, read.channel)) {
  if (tables.removed != 0 && forgotten_) cursor_.emplace(txn, tables.removed);
  if (!forgotten_) forgotten_.emplace();
}

bool RemovedStrokes::add(const StrokePtr& entry, Seq after, Page& page) {
  const auto into_page = [&page](StrokePtr stroke) { return page.add(std::move(stroke)); };
  if (entry->gap != nullptr) {
    const auto next_known = [&](Seq seq) { return next(entry->origin, seq, entry->seq); };
    return core::fill_gap(entry, after + 1, next_known, into_page);
  }
  // The store deletes it soon.
  const bool is_forgotten = core::is_forgotten(*forgotten_, entry->origin, entry->seq);
  return page.add(is_forgotten ? core::part_of_gap(*entry, entry->seq, entry->seq, entry->removes) : entry);
}

bool RemovedStrokes::add_alone(const Origin& origin, Seq after, Seq last, Page& page) {
  for (StrokePtr stroke = next(origin, after + 1, last); stroke != nullptr;) {
    const Seq seq = stroke->seq;
    if (!page.add(std::move(stroke))) return false;
    stroke = next(origin, seq + 1, last);
  }
  return true;
}

StrokePtr RemovedStrokes::next(const Origin& origin, Seq first, Seq last) {
  if (!cursor_ || first > last) return nullptr;
  Key from = Key::of_stroke(read_.channel, origin, first);
  auto record = cursor_->find(MDB_SET_RANGE, from.bytes());
  while (record) {
    const Seq seq = seq_in_key(record->key, from);
    if (seq == 0 || seq > last) return nullptr;
    StrokePtr stroke = core::is_forgotten(*forgotten_, origin, seq)
                           ? nullptr
                           : decode_removed(record->key, record->value, read_.channel, origin, seq);
    const bool is_early = stroke != nullptr && read_.since && stroke->ts < *read_.since;
    if (stroke != nullptr && !is_early) return stroke;
    if (is_early) from.set_seq(past_early(origin, seq, last));
    record = cursor_->find(is_early ? MDB_SET_RANGE : MDB_NEXT, from.bytes());
  }
  return nullptr;
}

/// The number after the last stroke before Read::since. `early`: that of such a stroke. A binary search, because times rise with the
/// numbers: a gap can stand for very many strokes.
Seq RemovedStrokes::past_early(const Origin& origin, Seq early, Seq last) {
  Key middle = Key::of_stroke(read_.channel, origin, early);
  Seq past = last + 1;
  while (past - early > 1) {
    const Seq wanted = early + (past - early) / 2;
    middle.set_seq(wanted);
    const auto record = cursor_->find(MDB_SET_RANGE, middle.bytes());
    const Seq seq = record ? seq_in_key(record->key, middle) : 0;
    const auto times = seq == 0 || seq >= past ? std::nullopt : decode_removed_times(record->key, record->value);
    if (times && times->ts < *read_.since) {
      early = seq;
    } else {
      past = wanted;
    }
  }
  return past;
}

}  // namespace inkmesh::store
