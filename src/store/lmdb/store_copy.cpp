#include "store/lmdb/store_copy.h"

#include <lmdb.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "inkmesh/resync_reason.h"
#include "store/common/disk_file.h"
#include "store/common/record.h"
#include "store/lmdb/index_records.h"
#include "store/lmdb/last_commit.h"
#include "store/lmdb/lmdb_pages.h"
#include "store/lmdb/run_reader.h"
#include "store/lmdb/store_identity.h"
#include "store/lmdb/write_batch.h"

namespace inkmesh::store {
namespace {

// ---- the new file ---------------------------------------------------------------------------------------------------

/// Writes a table in transactions of some MiB. Their records take at most twice their bytes: LMDB fills each page at least
/// by half.
class TableWriter {
 public:
  TableWriter(const Env& env, std::string table) : env_(env), table_(std::move(table)) {
    begin();
  }

  void put(std::string_view key, std::string_view value) {
    constexpr std::uint64_t header_bytes = 16;
    if (key.empty() || key.size() > static_cast<std::size_t>(mdb_env_get_maxkeysize(env_.get()))) return;  // damaged
    MDB_val at = to_val(key);
    MDB_val bytes = to_val(value);
    int code = mdb_cursor_put(cursor_->get(), &at, &bytes, MDB_APPEND);
    // Records of a damaged page do not come in order.
    if (code == MDB_KEYEXIST) code = mdb_cursor_put(cursor_->get(), &at, &bytes, MDB_NOOVERWRITE);
    if (code == MDB_KEYEXIST) return;
    check(code, "cannot copy a record");
    bytes_ += key.size() + value.size() + header_bytes;
    if (bytes_ < kTransactionBytes) return;
    commit();
    begin();
  }

  void commit() {
    cursor_.reset();
    reserve_for_commit(env_, 2 * bytes_);
    txn_->commit();
    txn_.reset();
  }

 private:
  static constexpr std::uint64_t kTransactionBytes = std::uint64_t{16} << 20;

  void begin() {
    bytes_ = 0;
    // Records that are out of order may change every page.
    env_.make_room(env_.used_bytes() + 2 * kTransactionBytes);
    txn_ = std::make_unique<WriteTxn>(env_);
    MDB_dbi table = 0;
    check(mdb_dbi_open(txn_->get(), table_.c_str(), MDB_CREATE, &table), "cannot create a table");
    cursor_ = std::make_unique<TableCursor>(txn_->get(), table);
  }

  const Env& env_;
  const std::string table_;
  std::uint64_t bytes_ = 0;
  std::unique_ptr<WriteTxn> txn_;
  std::unique_ptr<TableCursor> cursor_;
};

constexpr std::string_view kHistoryTable = "removed";

// ---- the old file ---------------------------------------------------------------------------------------------------

bool is_stroke(std::string_view key, std::string_view value) {
  return !decode_run(RecordKind::strokes, key, value).empty();
}
bool is_head(std::string_view key, std::string_view value) {
  return names_in_key(key, 0) && decode_head(key, value);
}
bool is_op(std::string_view key, std::string_view value) {
  return names_in_key(key, sizeof(Op)) && !decode_ops(key, value).empty();
}

class TableCopy final : public TreeVisitor {
 public:
  TableCopy(const std::string& table, TableWriter& target, CopyProgress& progress)
      : table_(table), target_(target), progress_(progress) {}

  void on_record(std::string_view key, std::string_view value) override {
    ++records;
    if (table_ == "index" || (table_ == "given" && !is_index_intact(key, value))) return;
    if (table_ == kHistoryTable) {
      // index_some() rebuilds a channel's record of permanent removals from its strokes.
      if (!is_removed_intact(key, value)) return;
    } else if (table_ == "strokes") {
      // A damaged one is left out: it counts as damaged also when it is missing.
      if (!is_stroke(key, value)) return;
    } else if ((table_ == "heads" && !is_head(key, value)) || (table_ == "ops" && !is_op(key, value))) {
      return;
    }
    target_.put(key, value);
    ++progress_.records;
  }
  std::uint64_t records = 0;

 private:
  const std::string& table_;
  TableWriter& target_;
  CopyProgress& progress_;
};

void copy_meta(const MetaRecords& records, const Env& to) {
  TableWriter writer(to, "meta");
  for (const auto& [key, value] : records) {
    // The new file gets these three of its own.
    if (key != kFileKey && key != kStampKey && key != kChecksumsKey) writer.put(key, value);
  }
  writer.commit();
}

/// Collects the records of pages that no tree has: a page above them is damaged.
class StrandedRecords final : public TreeVisitor {
 public:
  void on_record(std::string_view key, std::string_view value) override {
    const auto table = is_op(key, value) ? 0U : (is_head(key, value) ? 1U : 2U);
    if (table == 2U && !is_stroke(key, value)) return;
    found.at(table).emplace_back(key, value);
  }

  static constexpr std::array<const char*, 3> kTables = {"ops", "heads", "strokes"};
  std::array<std::vector<std::pair<std::string, std::string>>, 3> found;
};

void copy_stranded(PageFile& file, const Outline& outline, const std::vector<bool>& seen, const Env& to) {
  constexpr std::size_t pages_at_once = 1024;
  if (!outline.has_free_list) return;  // deleted strokes could come back
  const CommitPage& commit = outline.commit;
  PageNumber page = 2;
  while (page <= commit.last_page) {
    StrandedRecords records;
    TreeWalk walk(file, records);
    for (std::size_t read = 0; read < pages_at_once && page <= commit.last_page; ++page) {
      if (seen[page] || outline.is_free[page]) continue;
      walk.run({page, 1, 0});
      ++read;
    }
    for (std::size_t table = 0; table < records.found.size(); ++table) {
      if (records.found[table].empty()) continue;
      TableWriter writer(to, StrandedRecords::kTables[table]);
      for (const auto& [key, value] : records.found[table])
        writer.put(key, value);
      writer.commit();
    }
  }
}

// ---- heads and ops from the strokes ---------------------------------------------------------------------------------

/// A damaged page number may have led the copy to the head of an earlier commit. `stroke`: any stroke of the origin.
void erase_outdated_head(MDB_txn* txn, const Tables& tables, const Stroke& stroke) {
  const Key key = Key::of_head(stroke.channel, stroke.origin);
  std::string_view value;
  const auto head = get(txn, tables.heads, key.bytes(), value) ? decode_head(key.bytes(), value) : std::nullopt;
  if (!head) return;
  const Key next = Key::of_stroke(stroke.channel, stroke.origin, head->seq + 1);
  const auto later = TableCursor(txn, tables.strokes).find(MDB_SET_RANGE, next.bytes());
  if (later && seq_in_key(later->key, next) != 0) erase(txn, tables.heads, key.bytes());
}

/// A damaged page number may also have led to runs of an earlier commit, which overlap the present runs. Compaction would leave the second
/// copy of a removed stroke on the disk. So of a run that begins within an earlier one, only the entries that no other run has are kept.
void separate_runs(MDB_txn* txn, MDB_dbi table, RecordKind kind, RunWriter& writer) {
  TableCursor cursor(txn, table);
  std::vector<std::pair<std::string, RunEntries>> overlapping;
  std::string_view previous;
  for (auto record = cursor.find(MDB_FIRST); record; record = cursor.find(MDB_NEXT)) {
    const auto names = names_in_key(record->key, sizeof(Seq));
    const auto header = names ? peek_run(kind, record->value) : std::nullopt;
    if (header && Key::of_stroke(names->channel, names->other, header->first).bytes() <= previous)
      overlapping.emplace_back(record->key, decode_run(kind, record->key, record->value));
    previous = record->key;
  }
  for (const auto& [key, run] : overlapping)
    writer.erase_record(key);
  for (const auto& [key, run] : overlapping) {
    for (const auto& [stroke, removed_at] : run) {
      RunReader log(cursor, kind, stroke->channel, stroke->origin);
      Seq missing = first_seq(*stroke);
      while (const StrokePtr stored = missing <= stroke->seq ? log.at(missing) : nullptr)
        missing = stored->seq + 1;
      if (missing > stroke->seq) continue;
      writer.put({{missing == first_seq(*stroke) ? stroke : rest_of_gap(*stroke, missing - 1), removed_at}});
    }
  }
}

/// Adds the heads, ops and permanent removals that are missing, for some thousand strokes from a key on. Returns the key of the next ones; empty
/// at the end.
std::string index_some(const Env& env, const std::string& from) {
  constexpr unsigned strokes_max = 4096;
  env.make_room(env.used_bytes());  // separate_runs() may change every page
  WriteTxn txn(env);
  Tables tables;
  check(mdb_dbi_open(txn.get(), "meta", MDB_CREATE, &tables.meta), "cannot open the table meta");
  check(mdb_dbi_open(txn.get(), "heads", MDB_CREATE, &tables.heads), "cannot open the table heads");
  check(mdb_dbi_open(txn.get(), "strokes", MDB_CREATE, &tables.strokes), "cannot open the table strokes");
  check(mdb_dbi_open(txn.get(), "ops", MDB_CREATE, &tables.ops), "cannot open the table ops");
  check(mdb_dbi_open(txn.get(), "removed", MDB_CREATE, &tables.removed), "cannot open the table removed");
  std::string next;
  {
    WriteBatch batch(txn, tables, env.page_bytes());
    if (from.empty()) {
      separate_runs(txn.get(), tables.strokes, RecordKind::strokes, batch.strokes());
      separate_runs(txn.get(), tables.removed, RecordKind::history, batch.history());
    }
    TableCursor strokes(txn.get(), tables.strokes);
    std::string log;
    std::size_t count = 0;
    for (auto record = strokes.find(from.empty() ? MDB_FIRST : MDB_SET_RANGE, from); record;
         record = strokes.find(MDB_NEXT)) {
      if (count >= strokes_max) {
        next = record->key;
        break;
      }
      const std::string at(record->key);
      const RunEntries run = decode_run(RecordKind::strokes, at, record->value);
      if (run.empty()) continue;
      count += run.size();
      for (const auto& [stroke, removed_at] : run) {
        batch.restore_ops(*stroke);
        if (stroke->removes != nullptr) batch.forget(stroke->channel, *stroke->removes);
      }
      const std::string_view stroke_log = std::string_view(at).substr(0, at.size() - sizeof(Seq));
      if (stroke_log == log) continue;
      log = stroke_log;
      const Stroke& first = *run.front().stroke;
      erase_outdated_head(txn.get(), tables, first);
      batch.make_head(first.channel, first.origin);
    }
    batch.finish();
    note_format(txn.get(), tables.meta);
    if (next.empty()) {
      recount_entries(txn.get(), tables, RecordKind::strokes);
      recount_entries(txn.get(), tables, RecordKind::history);
      batch.put_meta({kCompleteMark, std::string(name_of(ResyncReason::lost_records))});
    }
  }
  txn.commit();
  return next;
}

void make_indexes(const Env& env) {
  std::string next;
  do {
    next = index_some(env, next);
  } while (!next.empty());
}

}  // namespace

void reserve_for_commit(const Env& env, std::uint64_t bytes) {
  constexpr std::uint64_t slack_pages = 64;
  const std::uint64_t used = env.info().me_last_pgno * env.page_bytes();
  const int code = allocate(env.fd(), 0, used, slack_pages * env.page_bytes() + bytes);
  if (code != EOPNOTSUPP) check(code, "cannot reserve space on the disk");
}

void trim_file(const Env& env) {
  const std::uint64_t size = env.used_bytes();
  if (ftruncate(env.fd(), static_cast<off_t>(size)) != 0) throw LmdbError(errno, "cannot set the size of the new file");
  if (fsync(env.fd()) != 0) throw LmdbError(errno, "cannot flush the new file");
}

void copy_records(const std::string& from, const Env& to, CopyProgress& progress) {
  PageFile file(from, page_bytes_of(from), PageFile::Access::fast);
  const auto outline = find_last_commit(file, std::filesystem::file_size(from));
  if (!outline) {
    throw StoreError(from +
                     " has no readable commit: its header is destroyed, or it is not an inkmesh store. Move the folder "
                     "aside and start the node again: its peers refill it. Without peers, restore a backup.");
  }
  copy_meta(outline->meta, to);
  for (const auto& [name, tree] : outline->tables)
    progress.records_total += tree.records;
  std::vector<bool> seen(outline->commit.last_page + 1);
  bool has_lost = false;
  for (const char* name : StrandedRecords::kTables)
    has_lost = has_lost || outline->tables.count(name) == 0;
  for (const auto& [name, tree] : outline->tables) {
    if (name == "meta") continue;
    TableWriter writer(to, name);
    TableCopy copy(name, writer, progress);
    TreeWalk records(file, copy);
    records.note_pages(seen.size());
    records.run(tree);
    writer.commit();
    // The walk of a damaged tree may have visited the pages of other tables.
    const bool is_whole = !copy.has_lost && copy.records == tree.records && !outline->has_free_root(tree);
    has_lost = has_lost || !is_whole;
    for (PageNumber page = 0; page < seen.size() && is_whole; ++page)
      seen[page] = seen[page] || records.seen()[page];
  }
  if (has_lost) copy_stranded(file, *outline, seen, to);
  make_indexes(to);
}

}  // namespace inkmesh::store
