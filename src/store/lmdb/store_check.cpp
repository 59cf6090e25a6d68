#include "store/lmdb/store_check.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>
#include <vector>

#include "store/common/record.h"
#include "store/lmdb/file_outline.h"
#include "store/lmdb/map_access.h"

namespace inkmesh::store {
namespace {

/// In this order. The one without a name: the first pages, the free list and the root table.
constexpr std::array<std::string_view, 8> kParts = {"", "heads", "meta", "ops", "strokes", "removed", "index", "given"};
/// A longer read transaction would make the file grow.
constexpr std::chrono::milliseconds kPartTime{5};

/// The channel and the origin in the key of a stroke, as in the key of a head.
std::string_view log_in_key(std::string_view stroke_key) {
  return stroke_key.substr(0, stroke_key.size() - std::min(stroke_key.size(), sizeof(Seq) + 1));
}

}  // namespace

/// The records of a table from a key on, for some milliseconds.
class StoreCheck::Part final : public TreeVisitor {
 public:
  struct Place {
    std::string log;
    Seq seq = 0;
  };

  Part(std::string_view table, const std::string& from)
      : table_(table), is_strokes_(table == "strokes"), is_heads_(table == "heads"), next(from) {
    // `from` is the last key and a 0x00.
    if (is_strokes_ && from.size() > sizeof(Seq) + 1) begin_after(std::string_view(from).substr(0, from.size() - 1));
  }

  bool is_intact(std::string_view key, std::string_view value) const override {
    return is_intact_in(table_, key, value);
  }
  void on_record(std::string_view key, std::string_view value) override {
    // LMDB finds nothing on a page whose keys are not in order.
    if (key < next) has_lost = true;
    next.assign(key).push_back('\0');
    const bool intact = is_intact(key, value);
    if (!intact) damaged.emplace_back(key);
    if (is_strokes_) return on_stroke(key, value);
    if (!is_heads_ || !intact) return;
    if (const auto head = decode_head(key, value)) heads.push_back({std::string(key), head->seq});
  }
  bool on_leaf() override {
    has_ended = std::chrono::steady_clock::now() < end_;
    return has_ended;
  }

 private:
  const std::string table_;
  const bool is_strokes_;
  const bool is_heads_;
  const std::chrono::steady_clock::time_point end_ = std::chrono::steady_clock::now() + kPartTime;
  std::string log_;  ///< of the last stroke
  Seq last_ = 0;     ///< its number

 public:
  std::string next;                  ///< the first key of the next part
  bool has_ended = true;             ///< the table has no further records
  std::vector<std::string> damaged;  ///< keys
  std::vector<Place> missing;        ///< strokes: the first number of each gap in the numbers
  std::vector<Place> heads;
  std::vector<std::string> logs;  ///< those with strokes that begin in this part

 private:
  void begin_after(std::string_view key) {
    log_ = log_in_key(key);
    last_ = seq_in_key(key);
  }
  void on_stroke(std::string_view key, std::string_view value) {
    if (key.size() <= sizeof(Seq) + 1) return;
    const RunEntries run = decode_run(RecordKind::strokes, key, value);
    if (log_in_key(key) != log_) {
      log_ = log_in_key(key);
      last_ = 0;
      if (!run.empty()) logs.push_back(log_);
    }
    if (run.empty()) missing.push_back({log_, last_ + 1});
    for (const RunEntry& entry : run) {
      if (first_seq(*entry.stroke) > last_ + 1) missing.push_back({log_, last_ + 1});
      last_ = entry.stroke->seq;
    }
    last_ = seq_in_key(key);
  }
};

StoreCheck::StoreCheck(const Env& env, SnapshotPool& snapshots, const Tables& tables, Store& store, Mutex& erasing,
                       Write write)
    : env_(env),
      snapshots_(snapshots),
      tables_(tables),
      store_(store),
      erasing_(erasing),
      write_(std::move(write)),
      file_(env.folder() + "/data.mdb", env.page_bytes(), PageFile::Access::mend) {}

/// `from`: the index of the part in kParts as a digit, then the key with which it goes on.
Checked StoreCheck::run(const std::string& from) {
  Checked answer;
  std::size_t part = from.empty() ? 0 : static_cast<std::size_t>(from.front() - '0');
  if (part >= kParts.size()) part = 0;
  if (from.size() <= 1) reported_log_.clear();
  if (part == 0) {
    check_root();
  } else {
    check_table(std::string(kParts.at(part)), from.substr(1), answer);
  }
  answer.bytes = file_.take_bytes();
  answer.damaged += file_.take_differences();
  if (!answer.next.empty()) {
    answer.next.insert(answer.next.begin(), from.front());
  } else if (part + 1 < kParts.size()) {
    answer.next = std::to_string(part + 1);
  }
  return answer;
}

/// No commit may change these pages meanwhile.
void StoreCheck::check_root() {
  std::string damage;
  const WriteOutcome outcome = write_([&](WriteBatch&) { damage = outline_damage(file_, env_.file_bytes()); });
  if (outcome.result == WriteResult::fatal) throw StoreError(outcome.detail);
  if (!damage.empty()) throw_file_damaged(env_.folder(), damage);
}

void StoreCheck::check_table(const std::string& table, const std::string& from, Checked& answer) {
  Part part(table, from);
  const bool is_index = table == "index" || table == "given";
  {
    const auto snapshot = snapshots_.take();
    constexpr MDB_dbi root = 1;
    std::string_view tree;
    const bool has_table = get(snapshot->txn, root, table, tree);
    if (!has_table && (table == "removed" || is_index)) return;  // see Tables
    if (!has_table) throw_damaged(env_.folder(), "the root table");
    TreeWalk(file_, part).run(decode_tree(tree), from);
    for (const Part::Place& head : part.heads) {
      if (const auto seq = first_missing(*snapshot, head.log, head.seq)) part.missing.push_back({head.log, *seq});
    }
    const auto has_head = [&](const std::string& log) {
      std::string_view value;
      return get(snapshot->txn, tables_.heads, log, value) && decode_head(log, value);
    };
    part.logs.erase(std::remove_if(part.logs.begin(), part.logs.end(), has_head), part.logs.end());
  }
  if (part.has_lost || (is_index && !part.damaged.empty()))
    throw_damaged(env_.folder(), "a page of the table " + table);
  if (!part.has_ended) answer.next = part.next;
  answer.damaged += part.damaged.size();
  for (const Part::Place& place : part.missing)
    report_stroke(place.log, place.seq, answer);
  // The core does not know these strokes. The next start makes their heads.
  if (!part.logs.empty()) throw_damaged(env_.folder(), "the table heads");
  for (const std::string& key : part.damaged) {
    if (table == "removed") {
      erase_removed(key);
      continue;
    }
    if (table == "heads") {
      make_head(key);
      continue;
    }
    write_([&](WriteBatch& batch) { table == "ops" ? batch.make_ops(key) : batch.erase_stray_run(key); });
  }
}

/// Returns the number after the log's last stored stroke if that is not its head.
std::optional<Seq> StoreCheck::first_missing(Snapshot& snapshot, std::string_view log, Seq head) const {
  const auto names = names_in_key(log, 0);
  if (!names) return std::nullopt;
  const Key last = Key::of_stroke(names->channel, names->other, head);
  const auto later = snapshot.strokes->find(MDB_SET_RANGE, last.bytes());
  if (later && seq_in_key(later->key, last) != 0) return std::nullopt;
  const auto earlier = snapshot.strokes->find(later ? MDB_PREV : MDB_LAST);
  return (earlier ? seq_in_key(earlier->key, last) : 0) + 1;
}

/// Meanwhile the stroke may have been repaired, or compacted.
void StoreCheck::report_stroke(std::string_view log, Seq seq, Checked& answer) {
  const auto names = names_in_key(log, 0);
  if (!names || !valid_origin(names->other) || (log == reported_log_ && seq <= reported_seq_)) return;
  Read read;
  read.channel = names->channel;
  read.only = names->other;
  read.after.set(read.only, seq - 1);
  read.limit_strokes = 1;
  const MutexLock lock(erasing_);
  const ReadDone done = store_.read(read);
  if (done.damaged.empty()) return;
  if (answer.missing.empty() || answer.missing.back().channel != read.channel)
    answer.missing.push_back({read.channel, {}});
  reported_log_ = log;
  reported_seq_ = seq - 1;
  // Behind the next stored stroke the walk finds them.
  for (const ReadDone::Damaged& record : done.damaged) {
    if (record.seq != reported_seq_ + 1) return;
    answer.missing.back().damaged.push_back(record);
    reported_seq_ = record.seq;
  }
}

void StoreCheck::make_head(std::string_view key) {
  const auto names = names_in_key(key, 0);
  if (!names || !valid_origin(names->other)) return;
  const MutexLock lock(erasing_);
  write_([&](WriteBatch& batch) { batch.make_head(names->channel, names->other); });
}

/// The repair at the next start rebuilds a record of permanent removals from the strokes.
void StoreCheck::erase_removed(const std::string& key) {
  if (!names_in_key(key, sizeof(Seq))) throw_damaged(env_.folder(), "a record of permanent removals");
  write_([&](WriteBatch& batch) { batch.history().erase_record(key); });
}

}  // namespace inkmesh::store
