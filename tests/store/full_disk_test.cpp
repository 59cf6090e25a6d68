// A disk without room: the store refuses strokes, and takes the deletions that make room. Needs the right to mount a disk.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "fixture.h"
#include "loop_disk.h"
#include "model/removal_marks.h"
#include "store/stroke_data.h"

namespace inkmesh::store::full_disk_test {
namespace {

const Origin kA = "ws1~00000000";

class FullDisk : public testing::Test {
 protected:
  void SetUp() override {
    disk_ = LoopDisk::make("ext4", 64);
    if (disk_ == nullptr) GTEST_SKIP() << "this user may not mount a disk in a file";
    store_ = open_store({disk_->path() + "/ws1", 1024 * kMiB});
  }

  /// Draws strokes of 50 KB until the store refuses one. Returns how many it has taken.
  Seq fill(const Channel& channel) {
    for (Seq seq = 1; seq <= 2000; ++seq) {
      const WriteOutcome outcome = write(*store_, make_noise(channel, kA, seq, seq, 50'000));
      if (outcome.result == WriteResult::ok) continue;
      EXPECT_EQ(outcome.result, WriteResult::full) << outcome.detail;
      return seq - 1;
    }
    return 2000;
  }
  void expect_deletion(const Channel& channel, Seq seq) {
    const WriteOutcome outcome = write(*store_, make_append(kDeletionsChannel, kA, seq, seq, "\"deletion\""));
    EXPECT_EQ(outcome.result, WriteResult::ok) << outcome.detail;
    EXPECT_TRUE(store_->erase(channel).done);
    EXPECT_FALSE(store_->has_channel(channel));
  }

  std::unique_ptr<LoopDisk> disk_;
  std::unique_ptr<WalStore> store_;
};

TEST_F(FullDisk, HasRoomForDeletionsAndThenForStrokes) {
  const Seq taken = fill("first");
  EXPECT_GT(taken, 200U);  // strokes that are not in the tables yet count double
  expect_deletion("first", 1);
  EXPECT_GT(fill("second"), taken / 2) << "the free pages are used again";
  expect_deletion("second", 2);
  store_.reset();
  store_ = open_store({disk_->path() + "/ws1", 1024 * kMiB});
  EXPECT_EQ(store_->head(kDeletionsChannel, kA), 2U);
  EXPECT_GT(fill("third"), taken / 2);
}

TEST_F(FullDisk, OfOtherFilesTakesDeletions) {
  for (Seq seq = 1; seq <= 200; ++seq)
    ASSERT_EQ(write(*store_, make_noise("first", kA, seq, seq, 50'000)).result, WriteResult::ok);
  disk_->fill();
  fill("second");
  expect_deletion("first", 1);
  EXPECT_GT(fill("third"), 50U);  // strokes that are not in the tables yet count double
}

// Each run loses some strokes, so all runs are written again: far more than the free space.
TEST(FullMap, TakesPermanentRemovalsFromTheMiddleOfAllRunsOfALogOrItsHistory) {
  constexpr Seq strokes = 1400;
  const Origin remover = "ws2~00000000";
  for (const bool is_in_history : {false, true}) {
    SCOPED_TRACE(is_in_history);
    const TemporaryFolder folder;
    const auto store = open_lmdb(folder, 4 * kMiB);
    ASSERT_EQ(write(*store, make_noise("drawing", kA, 1, strokes, 900)).result, WriteResult::ok);
    Compact compact{1, "drawing", Cursor(Cursor::Map{{kA, strokes}})};
    compact.removed_at = 1;
    compact.forget_before = 0;
    const auto remove = [&](const RangeSet& removes) {
      const Seq seq = compact.upto.at(remover) + 1;
      compact.upto.set(remover, seq);
      ASSERT_EQ(write(*store, append_of({removing(make_stroke("drawing", remover, seq), removes)})).result,
                WriteResult::ok);
      ASSERT_TRUE(store->compact(compact).done);
    };
    if (is_in_history) remove(RangeSet({{kA, {{1, strokes}}}}));
    for (Seq seq = 1; store->usage().used_bytes < 4 * kMiB / 100 * 88; seq += 20)
      ASSERT_EQ(write(*store, make_noise("filler", kA, seq, seq + 19, 900)).result, WriteResult::ok);
    RangeSet removes;
    for (Seq seq = 7; seq <= strokes; seq += 7) {
      removes.add(kA, {seq, seq});
      removes.add("00000000~expunged", {seq, seq});
    }
    const std::uint64_t used_bytes = store->usage().used_bytes;
    remove(removes);
    EXPECT_LT(store->usage().used_bytes, used_bytes);
    EXPECT_NE(store->usage().deleted_since_us, 0U);
  }
}

}  // namespace
}  // namespace inkmesh::store::full_disk_test
