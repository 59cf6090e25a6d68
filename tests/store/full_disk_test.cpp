// A disk without room: the store refuses strokes, and takes the deletions that make room. Needs the right to mount a disk.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "fixture.h"
#include "loop_disk.h"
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

}  // namespace
}  // namespace inkmesh::store::full_disk_test
