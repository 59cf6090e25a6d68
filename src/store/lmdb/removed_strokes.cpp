#include "store/lmdb/removed_strokes.h"

#include <utility>

#include "model/gaps.h"
#include "model/removal_marks.h"
#include "store/common/record.h"

namespace inkmesh::store {
namespace {

bool is_placeholder(std::string_view key, std::string_view value) {
  return value == encode_forgotten(key, RangeSet({{"*", {{1, 1}}}}));
}

/// Gaps keep the `removes` of their strokes, so the log names every permanent removal.
RangeSet forgotten_in_log(MDB_txn* txn, const Tables& tables, const Channel& channel) {
  RangeSet forgotten;
  for_each_stroke(txn, tables, channel, [&forgotten](const Stroke& stroke) {
    if (stroke.removes != nullptr) core::add_forgotten(*stroke.removes, forgotten);
  });
  return forgotten;
}

}  // namespace

RangeSet forgotten_in(MDB_txn* txn, const Tables& tables, const Channel& channel) {
  const Key key = Key::of_heads(channel);
  std::string_view value;
  if (tables.removed == 0 || !get(txn, tables.removed, key.bytes(), value)) return {};
  if (is_placeholder(key.bytes(), value)) return forgotten_in_log(txn, tables, channel);
  std::optional<RangeSet> forgotten = decode_forgotten(key.bytes(), value);
  // Without this record, strokes that await compaction would be served although they were removed permanently.
  if (!forgotten) throw LmdbError(MDB_CORRUPTED, "a record of permanent removals has a wrong checksum");
  return std::move(*forgotten);
}

bool has_forgotten_placeholder(MDB_txn* txn, const Tables& tables, const Channel& channel) {
  const Key key = Key::of_heads(channel);
  std::string_view value;
  return tables.removed != 0 && get(txn, tables.removed, key.bytes(), value) && is_placeholder(key.bytes(), value);
}

RemovedStrokes::RemovedStrokes(MDB_txn* txn, const Tables& tables, const Read& read)
    : read_(read), forgotten_(forgotten_in(txn, tables, read.channel)) {
  if (tables.removed != 0) cursor_.emplace(txn, tables.removed);
}

bool RemovedStrokes::add(const StrokePtr& entry, Seq after, Page& page) {
  const auto into_page = [&page](StrokePtr stroke) { return page.add(std::move(stroke)); };
  if (entry->gap != nullptr) {
    const auto next_known = [&](Seq seq) { return next(entry->origin, seq, entry->seq); };
    return core::fill_gap(entry, after + 1, next_known, into_page);
  }
  // The store deletes it soon.
  const bool is_forgotten = core::is_forgotten(forgotten_, entry->origin, entry->seq);
  return page.add(is_forgotten ? core::part_of_gap(*entry, entry->seq, entry->seq, entry->removes) : entry);
}

bool RemovedStrokes::add_alone(const Origin& origin, Seq after, Seq last, Page& page,
                               std::vector<std::uint64_t>& removed_at) {
  for (StrokePtr stroke = next(origin, after + 1, last); stroke != nullptr;) {
    const Seq seq = stroke->seq;
    if (!page.add(std::move(stroke))) return false;
    removed_at.push_back(log_->removed_at());
    stroke = next(origin, seq + 1, last);
  }
  return true;
}

StrokePtr RemovedStrokes::next(const Origin& origin, Seq first, Seq last) {
  if (!cursor_ || first > last) return nullptr;
  if (origin != origin_) {
    origin_ = origin;
    log_.emplace(*cursor_, RecordKind::history, read_.channel, origin);
  }
  for (StrokePtr stroke = log_->from(first); stroke != nullptr && stroke->seq <= last;) {
    const bool is_early = read_.since && stroke->ts < *read_.since;
    if (!is_early && !core::is_forgotten(forgotten_, origin, stroke->seq)) return stroke;
    // A gap can stand for very many early strokes.
    stroke = log_->from(std::max(stroke->seq, is_early ? log_->last_before(*read_.since, last) : 0) + 1);
  }
  return nullptr;
}

}  // namespace inkmesh::store
