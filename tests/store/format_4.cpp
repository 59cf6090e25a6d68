#include "format_4.h"

#include <map>

#include "disk.h"
#include "store/common/op_record.h"
#include "store/common/record.h"
#include "store/common/run_record.h"
#include "store/lmdb/index_records.h"
#include "store/lmdb/lmdb_env.h"
#include "stored_bytes.h"

namespace inkmesh::store::format_4 {
namespace {

using Records = std::map<std::string, std::string>;
using KnownOps = std::map<std::string, KnownOp>;  ///< by the stroke's key

Records single_strokes(RecordKind kind, const Records& runs, KnownOps& known) {
  Records singles;
  for (const auto& [run_key, value] : runs) {
    if (!names_in_key(run_key, sizeof(Seq))) singles[run_key] = value;
    for (const auto& [stroke, removed_at] : decode_run(kind, run_key, value)) {
      const std::string key(Key::of_stroke(stroke->channel, stroke->origin, stroke->seq).bytes());
      singles[key] =
          kind == RecordKind::strokes ? encode_stroke(key, *stroke) : encode_removed(key, *stroke, removed_at);
      known[key] = {stroke->origin, stroke->seq, stroke->ts, data_hash(stroke->data, stroke->removes.get())};
    }
  }
  return singles;
}

Records single_ops(const Records& records, const KnownOps& known) {
  Records singles;
  for (const auto& [spans_key, value] : records) {
    const KeyNames names = names_in_key(spans_key, sizeof(Op)).value();
    for (const OpSpan& span : decode_ops(spans_key, value)) {
      for (Op op = span.is_removed() ? span.last : span.first; op <= span.last; ++op) {
        const std::string key(Key::of_op(names.channel, names.other, op).bytes());
        if (span.is_removed()) {
          singles[key] = encode_removed_ops(key, span.first);
          continue;
        }
        const std::string stroke_key(Key::of_stroke(names.channel, span.origin, span.from(op).seq).bytes());
        singles[key] = encode_op(key, known.at(stroke_key));
      }
    }
  }
  return singles;
}

MDB_dbi replace_table(MDB_txn* txn, const char* name, const Records& records) {
  MDB_dbi table = 0;
  check(mdb_dbi_open(txn, name, 0, &table), "cannot open a table");
  check(mdb_drop(txn, table, 0), "cannot empty a table");
  for (const auto& [key, value] : records)
    put(txn, table, key, value);
  return table;
}

}  // namespace

std::string encode_stroke(std::string_view key, const Stroke& stroke) {
  std::string body;
  append_number(body, stroke.ts);
  append_number(body, stroke.gap == nullptr ? stroke.op : stroke.gap->first);
  body.push_back(static_cast<char>((stroke.duplicate ? 1 : 0) + (stroke.user.empty() ? 0 : 2) +
                                   (stroke.removes == nullptr ? 0 : 4) + (stroke.gap == nullptr ? 0 : 8)));
  append_short_text(body, stroke.client);
  if (!stroke.user.empty()) append_short_text(body, stroke.user);
  if (stroke.removes != nullptr) {
    const std::string ranges = stroke.removes->to_bytes();
    append_number(body, static_cast<std::uint32_t>(ranges.size()));
    body += ranges;
  }
  if (stroke.gap == nullptr) return with_checksum(key, body + stroke.data);
  append_number(body, stroke.gap->running_hash);
  return with_checksum(key, body + stroke.gap->ops.to_bytes());
}

std::string encode_removed(std::string_view key, const Stroke& stroke, std::uint64_t removed_at) {
  std::string time;
  append_number(time, removed_at);
  return time + encode_stroke(std::string(key) + time, stroke);
}

std::string encode_op(std::string_view key, const KnownOp& known) {
  std::string body;
  for (const std::uint64_t number : {known.seq, known.ts, known.data_hash})
    append_number(body, number);
  return with_checksum(key, body + known.origin);
}

std::string encode_removed_ops(std::string_view key, Op first) {
  std::string body;
  append_number(body, first);
  return with_checksum(key, body);
}

Records without_sizes(Records index) {
  index.erase(index.lower_bound(index_key(IndexKind::parts)), index.end());
  for (auto& [key, value] : index) {
    if (key.front() != static_cast<char>(IndexKind::channel)) continue;
    IndexEntry entry = decode_entry({key, value});
    entry.bytes = 0;
    value = encode_entry(key, entry);
  }
  return index;
}

void convert(const std::string& folder) {
  const std::string file = folder + "/data.mdb";
  KnownOps known;
  const Records removed = single_strokes(RecordKind::history, stored_records(file, "removed"), known);
  const Records strokes = single_strokes(RecordKind::strokes, stored_records(file, "strokes"), known);
  const Records ops = single_ops(stored_records(file, "ops"), known);
  const Records index = without_sizes(stored_records(file, "index"));
  Records meta = stored_records(file, "meta");
  for (const char* later : {"checksums", "measured", "packed removed", "packed strokes", "upgrade"})
    meta.erase(later);
  meta["format"] = from_hex("04000000");
  with_tables(folder, [&](MDB_txn* txn) {
    replace_table(txn, "removed", removed);
    replace_table(txn, "strokes", strokes);
    replace_table(txn, "ops", ops);
    replace_table(txn, "index", index);
    const MDB_dbi table = replace_table(txn, "meta", meta);
    write_stamp(txn, table, read_stamp(txn, table));
  });
}

}  // namespace inkmesh::store::format_4
