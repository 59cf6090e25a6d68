// How the store cuts strokes into runs, and what removals, damage and repairs do to them.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "model/gaps.h"
#include "model/removal_marks.h"
#include "store/common/run_record.h"
#include "store/disk.h"
#include "store/file_repair.h"
#include "store/lmdb/lmdb_env.h"
#include "store/stored_bytes.h"
#include "store/stroke_data.h"

namespace inkmesh::store::run_table_test {
namespace {

const Origin kA = "ws1~00000000";
const Origin kB = "ws2~11111111";
const ClientName kClient = "client-of-ws1";
constexpr Seq kLast = 150;

TEST(RunSizes, StrokesThatArriveOneAtATimeEndInLongRuns) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  for (Seq seq = 1; seq <= 300; ++seq)
    ASSERT_EQ(write(*store, make_pen_strokes("plan", kA, seq, seq)).result, WriteResult::ok);
  EXPECT_LE(stored_records(folder.file(), "strokes").size(), 300U / 20);
  EXPECT_EQ(stored_records(folder.file(), "ops").size(), 1U);
  EXPECT_EQ(store->usage().strokes, 300U);
}

TEST(RunSizes, ABusyNodeDoesNotCompressItsStrokesAgain) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  for (Seq first = 1; first <= 40; first += 8)
    ASSERT_EQ(write(*store, make_pen_strokes("plan", kA, first, first + 7)).result, WriteResult::ok);
  EXPECT_EQ(stored_records(folder.file(), "strokes").size(), 5U);
}

TEST(RunSizes, PenStrokesTakeLessThanTheirData) {
  for (const Seq at_once : {1U, 4U, 8U, 12U, 17U, 20U, 25U, 40U, 100U}) {
    const TemporaryFolder folder;
    const auto store = open_lmdb(folder);
    std::uint64_t data_bytes = 0;
    for (Seq first = 1; first <= 200; first += at_once) {
      Append checkpoint;
      for (unsigned log = 0; log < 20; ++log) {
        const Channel channel = "drawing_" + std::to_string(log / 2);
        for (const Append::Item& item :
             make_pen_strokes(channel, log % 2 == 0 ? kA : kB, first, first + at_once - 1).items) {
          data_bytes += item.stroke->data.size();
          checkpoint.items.push_back(item);
        }
      }
      ASSERT_EQ(write(*store, checkpoint).result, WriteResult::ok);
    }
    const std::uint64_t percent = 100 * store->usage().used_bytes / data_bytes;
    EXPECT_LT(percent, 100U) << at_once << " at once";
    RecordProperty("percent_" + std::to_string(at_once), std::to_string(percent));
  }
}

class RunTable : public testing::Test {
 protected:
  RunTable() {
    EXPECT_EQ(write(*store_, drawn_).result, WriteResult::ok);
  }

  static std::string marker(Seq seq) {
    return "secret-" + std::to_string(seq) + "!";
  }
  ReadDone read(Read::Removed removed = Read::Removed::none) const {
    Read request = read_of("plan");
    request.only = kA;
    request.removed = removed;
    return store_->read(request);
  }
  /// Each stroke is as it was drawn, or in one of so many gaps.
  void expect_strokes(std::size_t strokes, std::size_t gaps, Read::Removed removed = Read::Removed::none) const {
    const ReadDone done = read(removed);
    const auto is_drawn = [this](const StrokePtr& stroke) {
      return same_content(*stroke, *drawn_.items.at(stroke->seq - 1).stroke) && !stroke->duplicate;
    };
    EXPECT_TRUE(done.damaged.empty());
    EXPECT_EQ(done.strokes.size(), strokes + gaps);
    EXPECT_EQ(static_cast<std::size_t>(std::count_if(done.strokes.begin(), done.strokes.end(), is_drawn)), strokes);
  }
  void remove(NumberRange seqs, bool permanently) {
    RangeSet removes({{kA, {seqs}}});
    if (permanently) core::add_marked(removes, core::kExpunged);
    const Seq seq = store_->head("plan", kB) + 1;
    ASSERT_EQ(write(*store_, append_of({removing(make_stroke("plan", kB, seq), removes)})).result, WriteResult::ok);
    Compact compact{1, "plan", Cursor(Cursor::Map{{kA, kLast}, {kB, seq}})};
    compact.removed_at = 100;
    compact.forget_before = 0;
    ASSERT_TRUE(store_->compact(compact).done);
  }
  void expect_gone_after_rewrite(Seq seq) {
    ASSERT_TRUE(holds_text_only_compressed(file_bytes(folder_.file()), marker(seq)));
    EXPECT_NE(store_->usage().deleted_since_us, 0U);
    ASSERT_EQ(store_->rewrite([](const RewriteProgress&) { return true; }), "");
    EXPECT_FALSE(holds_text(file_bytes(folder_.file()), marker(seq)));
    EXPECT_TRUE(holds_text(file_bytes(folder_.file()), marker(seq + 1)));
  }
  FoundRecord damage(Seq seq) const {
    return damage_record(folder_.file(), "strokes", "plan", kA, seq);
  }

  const Append drawn_ = append_with("plan", kA, 1, kLast, [](Seq seq) { return marker(seq) + pen_data(190, seq); });
  const TemporaryFolder folder_;
  std::unique_ptr<DiskStore> store_ = open_lmdb(folder_);
};

TEST_F(RunTable, StrokesFromTheMiddleOfARunMoveToTheHistory) {
  ASSERT_GT(record_with(folder_.file(), "strokes", "plan", kA, 1).last, 20U);
  remove({10, 14}, false);
  remove({4, 5}, false);
  expect_strokes(kLast - 7, 2);
  expect_strokes(kLast, 0, Read::Removed::in_place);
  expect_strokes(7, 0, Read::Removed::alone);
  EXPECT_EQ(store_->usage().strokes, kLast - 7 + 3) << "both removals are one gap";
  EXPECT_EQ(store_->usage().history_strokes, 7U + 2);
  EXPECT_EQ(store_->erase("plan").strokes, kLast - 7 + 3);
  EXPECT_EQ(store_->usage().strokes + store_->usage().history_strokes, 0U);
}

TEST_F(RunTable, AStrokeFromTheMiddleOfARunLeavesTheDisk) {
  remove({10, 10}, true);
  expect_gone_after_rewrite(10);
  expect_strokes(kLast - 1, 1, Read::Removed::in_place);
}

TEST_F(RunTable, AStrokeFromTheMiddleOfTheHistoryLeavesTheDisk) {
  remove({1, 100}, false);
  remove({10, 10}, true);
  expect_gone_after_rewrite(10);
  expect_strokes(99, 0, Read::Removed::alone);
}

/// A damaged page number can lead the repair of a file to the runs of an earlier commit.
TEST_F(RunTable, AStrokeInOverlappingRunsLeavesTheDisk) {
  store_.reset();
  with_tables(folder_, [this](MDB_txn* txn) {
    MDB_dbi table = 0;
    ASSERT_EQ(mdb_dbi_open(txn, "strokes", 0, &table), 0);
    RunEntries run;
    for (Seq seq = 1; seq <= 14; ++seq) {
      run.push_back({drawn_.items[seq - 1].stroke});
      if (seq % 7 != 0) continue;
      const Key key = Key::of_stroke("plan", kA, seq);
      put(txn, table, key.bytes(), encode_run(RecordKind::strokes, key.bytes(), run.end() - 7, run.end()));
    }
  });
  mark_damaged(folder_.path().c_str());
  ASSERT_TRUE(
      open_repaired_store({folder_.path(), 64 * kMiB}, [](const RewriteProgress&) { return true; }).is_repaired);
  store_ = open_lmdb(folder_);
  expect_strokes(kLast, 0);
  EXPECT_EQ(store_->usage().strokes, kLast);
  remove({3, 3}, true);
  expect_gone_after_rewrite(3);
  expect_strokes(kLast - 1, 1);
}

TEST_F(RunTable, ADamagedRunIsRepairedInAnyOrder) {
  std::mt19937 random(1);
  for (const Seq damaged : {kLast, kLast / 2, Seq{1}}) {
    const FoundRecord run = damage(damaged);
    std::vector<ReadDone::Damaged> missing = read().damaged;
    ASSERT_EQ(missing.size(), run.last - run.first + 1);
    EXPECT_EQ(read().strokes.size(), run.first - 1);
    EXPECT_FALSE(store_->find_op("plan", kClient, damaged));
    std::shuffle(missing.begin(), missing.end(), random);
    for (; !missing.empty(); missing.pop_back()) {
      ASSERT_EQ(read().damaged.size(), missing.size());
      ASSERT_EQ(store_->repair({1, {drawn_.items.at(missing.back().seq - 1).stroke}}).result, WriteResult::ok);
    }
    expect_strokes(kLast, 0);
    EXPECT_EQ(store_->usage().strokes, kLast);
    EXPECT_TRUE(store_->find_op("plan", kClient, damaged));
  }
}

TEST_F(RunTable, StrokesOfADamagedRunThatNoPeerHasAreLostAndCanReturn) {
  damage(kLast / 2);
  Repair lost;
  for (const auto& [origin, seq] : read().damaged)
    lost.strokes.push_back(core::lost_gap("plan", origin, seq, 1));
  ASSERT_EQ(store_->repair(lost).result, WriteResult::ok);
  expect_strokes(kLast - lost.strokes.size(), lost.strokes.size());
  ASSERT_EQ(store_->repair({1, {drawn_.items[kLast / 2 - 1].stroke}}).result, WriteResult::ok);
  expect_strokes(kLast - lost.strokes.size() + 1, lost.strokes.size() - 1);
}

TEST_F(RunTable, AnAppendAfterADamagedRunLeavesItReported) {
  const FoundRecord run = damage(kLast);
  ASSERT_EQ(write(*store_, make_pen_strokes("plan", kA, kLast + 1, kLast + 12)).result, WriteResult::ok);
  EXPECT_EQ(read().damaged.size(), run.last - run.first + 1);
  EXPECT_EQ(store_->read(read_of("plan", Cursor(Cursor::Map{{kA, kLast}}))).strokes.size(), 12U);
}

TEST_F(RunTable, AWriteToADamagedRecordOfOpsRebuildsIt) {
  remove({4, 5}, false);
  damage_record(folder_.file(), "ops", "plan", kClient, 1);
  ASSERT_FALSE(store_->find_op("plan", kClient, 1));
  remove({9, 9}, false);
  for (Op op = 1; op <= kLast; ++op)
    EXPECT_EQ(store_->find_op("plan", kClient, op).value().seq, op == 4 || op == 5 || op == 9 ? 0 : op);
}

}  // namespace
}  // namespace inkmesh::store::run_table_test
