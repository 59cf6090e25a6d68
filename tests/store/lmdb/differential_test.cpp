// Random requests get the same answers from an LmdbStore and a MemoryStore, whatever the format of the records, and however they are cut
// into runs.
//
//   INKMESH_SEED=1 INKMESH_SEEDS=1000 TMPDIR=/dev/shm build/release/test_store_runs --gtest_filter='Differential.*'
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <map>
#include <random>
#include <tuple>

#include "model/drawing_size.h"
#include "model/removal_marks.h"
#include "store/common/run_record.h"
#include "store/format_4.h"
#include "store/stored_bytes.h"
#include "store/stroke_data.h"
#include "support/memory_store.h"
#include "support/sanitizers.h"

namespace inkmesh::store::differential_test {
namespace {

const std::array<Channel, 2> kChannels = {"plan", "plan_b"};
const std::array<Origin, 3> kOrigins = {"ws1~00000000", "ws2~11111111", "ws3~22222222"};
const std::array<ClientName, 3> kClients = {"ann", "anna", "bob"};

class Trial {
 public:
  explicit Trial(unsigned seed) : random_(seed) {}

  void run() {
    constexpr unsigned steps = 80;
    const std::uint64_t converted_at = below(steps * 3 / 2);
    for (unsigned step = 0; step < steps && !testing::Test::HasFailure(); ++step) {
      SCOPED_TRACE("step " + std::to_string(step));
      channel_ = kChannels.at(below(4) / 3);
      if (step == converted_at) reopen(true);
      const std::uint64_t bytes_before = indexed_bytes();
      freed_bytes_.reset();
      change();
      check_size(bytes_before);
      compare_read(random_read());
      const ClientName& client = any(kClients);
      compare_op(client, 1 + below(memory_.highest_op(channel_, client) + 2));
    }
    for (const Channel& channel : kChannels) {
      channel_ = channel;
      compare_channel();
    }
    EXPECT_EQ(lmdb_->usage().strokes, count_stored("strokes", RecordKind::strokes));
    EXPECT_EQ(lmdb_->usage().history_strokes, count_stored("removed", RecordKind::history));
  }

 private:
  std::uint64_t below(std::uint64_t end) {
    return random_() % end;
  }
  const std::string& any(const std::array<std::string, 3>& names) {
    return names.at(below(names.size()));
  }

  void change() {
    const std::uint64_t kind = below(100);
    if (kind < 50) return append();
    if (kind < 65) return compact();
    if (kind < 70) return shorten_history();
    if (kind < 80) return repair();
    if (kind < 84) return damage_and_repair();
    if (kind < 95) return upgrade_a_little();
    if (kind < 99) return reopen(false);
    const std::size_t entries = memory_.read(read_of(channel_)).strokes.size();
    EXPECT_EQ(lmdb_->erase(channel_).strokes, entries);
    memory_.erase(channel_);
    logs_.erase(channel_);
  }

  std::uint64_t indexed_bytes() {
    return std::get<LookedUp>(lmdb_->ask(LookUp{{channel_}})).channels.at(0).drawing_bytes;
  }

  void check_size(std::uint64_t before) {
    // What a damaged run had counted cannot be subtracted.
    if (!lmdb_->usage().is_measured || has_damaged_) return;
    std::uint64_t bytes = 0;
    for (const auto& [table, kind] : {std::pair("strokes", RecordKind::strokes), {"removed", RecordKind::history}}) {
      for (const auto& [key, value] : stored_records(folder_.file(), table)) {
        for (const RunEntry& entry : decode_run(kind, key, value))
          bytes += entry.stroke->channel == channel_ ? core::counted_bytes(*entry.stroke) : 0;
      }
    }
    EXPECT_EQ(indexed_bytes(), bytes);
    EXPECT_EQ(freed_bytes_.value_or(before - bytes), before - bytes);
  }

  void reopen(bool as_format_4) {
    lmdb_.reset();
    if (as_format_4) format_4::convert(folder_.path());
    lmdb_ = open_lmdb(folder_);
  }

  void upgrade_a_little() {
    if (lmdb_->usage().upgrade == Upgrade::shrinking) {
      EXPECT_EQ(lmdb_->rewrite([](const RewriteProgress&) { return true; }), "");
    }
    unsigned calls = 0;
    const ContinueRewrite once = [&](const RewriteProgress&) { return ++calls == 1; };
    below(2) == 0 ? lmdb_->pack_old_records(once) : lmdb_->measure(once);
  }

  /// Mostly the next op. Some skip numbers, and some go back, to a skipped number or to a used one.
  Op random_op(const ClientName& client) {
    Op& last = last_ops_[channel_ + " " + client];
    if (below(disorder_) != 0) return ++last;
    return below(2) == 0 ? last += 1 + below(9) : 1 + below(last + 1);
  }

  std::string random_data() {
    const std::size_t bytes =
        below(400) == 0 ? kDataBytesMax - below(2) * 9'000 : 1 + below(below(30) == 0 ? 5'000 : 200);
    return below(3) == 0 ? noise(bytes, random_()) : std::string(bytes, static_cast<char>('a' + below(26)));
  }

  std::shared_ptr<const RangeSet> random_removes() {
    const Origin& origin = any(kOrigins);
    const Seq first = 1 + below(memory_.head(channel_, origin) + 1);
    RangeSet removes({{origin, {{first, first + below(below(10) == 0 ? 200 : 4)}}}});
    if (below(5) == 0) core::add_marked(removes, core::kExpunged);
    return std::make_shared<const RangeSet>(std::move(removes));
  }

  StrokePtr random_entry(const Origin& origin, Seq seq, const ClientName& client) {
    auto entry = std::make_shared<Stroke>(Stroke{channel_, origin, seq, now_ += 1 + below(50), {}, 0, {}});
    if (below(25) == 0) entry->removes = random_removes();
    if (below(30) == 0) {
      const Op op = random_op(client);
      const RangeSet ops({{client, {{op, op + below(3)}}}, {"cid", {{seq, seq}}}});
      entry->seq += below(9);
      entry->gap = std::make_shared<const Gap>(Gap{seq, random_(), ops});
      return entry;
    }
    entry->client = below(50) == 0 ? origin : client;
    entry->op = random_op(entry->client);
    if (below(9) == 0) entry->user = any(kClients);
    if (entry->removes == nullptr || below(2) == 0) entry->data = random_data();
    return entry;
  }

  void append() {
    Append group;
    for (std::uint64_t parts = 1 + below(3); parts > 0; --parts) {
      const Origin& origin = any(kOrigins);
      std::vector<Append::Item>& log = logs_[channel_][origin];
      ClientName client = any(kClients);
      for (std::uint64_t left = 1 + below(below(8) == 0 ? 400 : 12); left > 0; --left) {
        if (below(disorder_) == 0) client = any(kClients);
        const StrokePtr entry = random_entry(origin, log.empty() ? 1 : log.back().stroke->seq + 1, client);
        log.push_back({entry, next_running_hash(log.empty() ? 0 : log.back().running_hash, *entry)});
        group.items.push_back(log.back());
      }
    }
    const WriteOutcome outcome = write(*lmdb_, group);
    ASSERT_EQ(outcome.result, WriteResult::ok) << outcome.detail;
    EXPECT_EQ(outcome.duplicates, write(memory_, group).duplicates);
  }

  Cursor random_cursor() {
    Cursor cursor;
    for (const Origin& origin : kOrigins) {
      const Seq head = memory_.head(channel_, origin);
      if (head != 0) cursor.set(origin, below(2) == 0 ? head : 1 + below(head));
    }
    return cursor;
  }

  void compare_compaction(const Compact& request) {
    if (!memory_.has_channel(channel_)) return;
    const auto fields = [](const Compacted& answer) {
      return std::tuple(answer.done, answer.removed, answer.expired.to_bytes(), answer.oldest_ts, answer.oldest_removed,
                        answer.oldest_removed_ts);
    };
    const Compacted answer = lmdb_->compact(request);
    freed_bytes_ = answer.freed_bytes;
    EXPECT_EQ(fields(answer), fields(memory_.compact(request)));
  }
  void compact() {
    Compact request{1, channel_, random_cursor()};
    if (below(5) != 0) request.removed_at = ++minutes_;
    if (below(5) == 0) request.keep_since = below(now_);
    compare_compaction(request);
  }
  void shorten_history() {
    Compact request{1, channel_, {}};
    request.forget_before = below(minutes_ + 1);
    if (below(3) == 0) request.keep_since = below(now_);
    compare_compaction(request);
  }

  /// A peer sends entries as they were appended, also where this node has a gap by now.
  void repair() {
    const std::vector<Append::Item>& log = logs_[channel_][any(kOrigins)];
    Repair request;
    for (std::size_t at = below(log.size() + 1); at < log.size() && below(12) != 0; ++at)
      request.strokes.push_back(log[at].stroke);
    has_repaired_ = true;
    EXPECT_EQ(lmdb_->repair(request).result, memory_.repair(request).result);
  }

  void damage_and_repair() {
    const Origin& origin = any(kOrigins);
    const Seq head = memory_.head(channel_, origin);
    if (head == 0) return;
    has_damaged_ = true;
    reopen(false);  // a process refuses to repair a stroke twice
    const FoundRecord run = damage_record(folder_.file(), "strokes", channel_, origin, 1 + below(head));
    ASSERT_EQ(lmdb_->read(read_of(channel_)).damaged.at(0).seq, run.first);
    Repair request;
    for (Seq seq = run.first; seq <= run.last; seq = request.strokes.back()->seq + 1)
      request.strokes.push_back(memory_.intact(channel_, origin, seq));
    std::shuffle(request.strokes.begin(), request.strokes.end(), random_);
    has_repaired_ = true;
    EXPECT_EQ(lmdb_->repair(request).result, WriteResult::ok);
  }

  Read random_read() {
    Read read = read_of(channel_, random_cursor());
    read.limit_strokes = 1 + below(200);
    read.removed = static_cast<Read::Removed>(below(3));
    if (below(3) == 0) read.limit_bytes = below(20'000);
    if (below(3) == 0) read.only = any(kOrigins);
    if (below(3) == 0 && read.removed != Read::Removed::alone) read.since = below(now_ + 9);
    if (read.only.empty() && !read.since && read.removed == Read::Removed::none && below(2) == 0)
      read.upto = random_cursor();
    return read;
  }

  void compare_read(const Read& read) {
    const ReadDone got = lmdb_->read(read);
    const ReadDone wanted = memory_.read(read);
    ASSERT_TRUE(got.damaged.empty());
    EXPECT_EQ(got.after, wanted.after);
    EXPECT_EQ(got.more, wanted.more);
    EXPECT_EQ(got.forgotten, wanted.forgotten);
    ASSERT_EQ(got.strokes.size(), wanted.strokes.size());
    for (std::size_t at = 0; at < got.strokes.size(); ++at) {
      const Stroke& stroke = *got.strokes[at];
      ASSERT_TRUE(same_content(stroke, *wanted.strokes[at])) << stroke.origin << " " << stroke.seq;
      if (stroke.duplicate == wanted.strokes[at]->duplicate || stroke.gap != nullptr) continue;
      // Only an LmdbStore marks a repaired stroke whose op was removed.
      ASSERT_TRUE(has_repaired_ && memory_.find_op(channel_, stroke.client, stroke.op).value().removed) << stroke.seq;
    }
  }

  void compare_op(const ClientName& client, Op op) {
    const auto fields = [&](Store& store) {
      const KnownOp known = store.find_op(channel_, client, op).value_or(KnownOp());
      return std::tuple(known.origin, known.seq, known.ts, known.data_hash, known.removed);
    };
    EXPECT_EQ(fields(*lmdb_), fields(memory_)) << client << " " << op;
  }

  void compare_channel() {
    for (const Read::Removed removed : {Read::Removed::none, Read::Removed::in_place, Read::Removed::alone}) {
      Read read = read_of(channel_);
      read.removed = removed;
      compare_read(read);
    }
    for (const ClientName& client : kClients) {
      const Op highest = memory_.highest_op(channel_, client);
      EXPECT_EQ(lmdb_->highest_op(channel_, client), highest);
      for (Op op = 1; op <= highest + 1 && !testing::Test::HasFailure(); ++op)
        compare_op(client, op);
    }
  }

  /// Also checks that no runs overlap. Reads would not show that, but deleted strokes would stay on the disk.
  std::uint64_t count_stored(const std::string& table, RecordKind kind) const {
    std::uint64_t entries = 0;
    std::string previous;
    for (const auto& [key, value] : stored_records(folder_.file(), table)) {
      if (!names_in_key(key, sizeof(Seq))) {
        ++entries;  // a channel's permanent removals
        continue;
      }
      const RunEntries run = decode_run(kind, key, value);
      const Stroke& first = *run.at(0).stroke;
      EXPECT_LT(std::exchange(previous, key), Key::of_stroke(first.channel, first.origin, first_seq(first)).bytes());
      EXPECT_TRUE(run.size() == 1 || value.size() <= 4'080) << "a run of several entries fits a page";
      entries += run.size();
    }
    return entries;
  }

  std::mt19937_64 random_;
  const std::uint64_t disorder_ = std::uint64_t{1}
                                  << below(7);  ///< one in so many strokes changes the client or skips ops
  const TemporaryFolder folder_;
  std::unique_ptr<DiskStore> lmdb_ = open_lmdb(folder_);
  MemoryStore memory_;
  Channel channel_;  ///< of this step
  std::map<Channel, std::map<Origin, std::vector<Append::Item>>> logs_;
  std::map<std::string, Op> last_ops_;
  TimeUs now_ = 1;
  std::uint64_t minutes_ = 0;
  bool has_repaired_ = false;
  bool has_damaged_ = false;
  std::optional<std::uint64_t> freed_bytes_;  ///< by this step's compaction
};

TEST(Differential, AnLmdbStoreAnswersAsAMemoryStoreDoes) {
  const unsigned first = from_environment("INKMESH_SEED", 1);
  for (unsigned seed = first; seed < first + from_environment("INKMESH_SEEDS", random_rounds(10)) && !HasFailure();
       ++seed) {
    SCOPED_TRACE("INKMESH_SEED=" + std::to_string(seed) + " INKMESH_SEEDS=1");
    Trial(seed).run();
  }
}

}  // namespace
}  // namespace inkmesh::store::differential_test
