#include "store/lmdb/run_reader.h"

#include <algorithm>

namespace inkmesh::store {

StrokePtr RunReader::from(Seq seq) {
  if (next_ < run_.size() && run_[next_].stroke->seq == seq) return run_[next_++].stroke;
  if (run_.empty() || seq < run_from_ || seq > run_.back().stroke->seq) load(seq);
  if (run_.empty()) return nullptr;
  const auto found =
      std::partition_point(run_.begin(), run_.end(), [seq](const RunEntry& entry) { return entry.stroke->seq < seq; });
  next_ = static_cast<std::size_t>(found - run_.begin()) + 1;
  return found->stroke;
}

StrokePtr RunReader::at(Seq seq) {
  StrokePtr stroke = from(seq);
  if (stroke != nullptr && first_seq(*stroke) > seq) stroke.reset();
  return stroke;
}

void RunReader::load(Seq seq) {
  MDB_cursor_op step = !run_.empty() && seq == run_.back().stroke->seq + 1 ? MDB_NEXT : MDB_SET_RANGE;
  key_.set_seq(seq);
  for (run_.clear(); run_.empty(); step = MDB_NEXT) {
    const auto record = table_.find(step, key_.bytes());
    // On a damaged branch page LMDB can also go back.
    if (!record || seq_in_key(record->key, key_) < std::max<Seq>(seq, 1)) return;
    run_ = decode_run(kind_, record->key, record->value);
  }
  run_from_ = std::min(seq, first_seq(*run_.front().stroke));
}

Seq RunReader::last_before(TimeUs since, Seq last) {
  Seq before = 0;
  for (Seq past = last + 1; before + 1 < past;) {
    const Seq middle = before + (past - before) / 2;
    const StrokePtr stroke = from(middle);
    if (stroke != nullptr && stroke->ts < since) {
      before = stroke->seq;
    } else {
      past = middle;
    }
  }
  return std::min(before, last);
}

}  // namespace inkmesh::store
