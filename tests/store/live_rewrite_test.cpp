// The rewrite of a store that is in use.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cerrno>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>

#include "disk.h"
#include "faults.h"
#include "store/lmdb/copy_folder.h"
#include "store/stored_bytes.h"
#include "store/stroke_data.h"

namespace inkmesh::store::live_rewrite_test {
namespace {

const Origin kA = "ws1~00000000";
const std::string kSecret = "\"a-secret-of-ink\"";
constexpr Seq kKept = 2500;

class LiveRewrite : public testing::Test {
 protected:
  /// The store is copied in several steps.
  void SetUp() override {
    ASSERT_EQ(write(*store_, make_noise("kept", kA, 1, kKept, 4000)).result, WriteResult::ok);
    for (const char* channel : {"deleted", "another"})
      ASSERT_EQ(write(*store_, make_pen_strokes(channel, kA, 1, 50, channel[0] == 'd' ? kSecret : "{}")).result,
                WriteResult::ok);
    ASSERT_EQ(store_->put_meta({{kCompleteMark, "7"}, {kSearchedMark, "7"}}).result, WriteResult::ok);
    ASSERT_TRUE(store_->erase("deleted").done);
    ASSERT_TRUE(has_secret());
    ASSERT_TRUE(holds_text_only_compressed(file_bytes(folder_.file()), kSecret)) << "in free pages";
  }

  bool has_secret() const {
    bool found = false;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folder_.path())) {
      if (!entry.is_regular_file()) continue;
      found = found || holds_text(file_bytes(entry.path()), kSecret);
    }
    return found;
  }
  void restart() {
    store_.reset();
    store_ = open_wal_store(folder_);
  }

  TemporaryFolder folder_;
  std::unique_ptr<WalStore> store_ = open_wal_store(folder_, std::chrono::milliseconds(0));
  FaultsEnd at_the_end_;
};

TEST_F(LiveRewrite, DeletedBytesGoAndAllWritesOfThatTimeStay) {
  std::atomic<bool> has_ended{false};
  Seq written = 0;
  // Before and behind the place that the copy has come to.
  std::thread writer([&] {
    for (unsigned after_end = 0; after_end < 5; after_end += has_ended ? 1 : 0) {
      ++written;
      for (const char* channel : {"first", "last"})
        EXPECT_EQ(write(*store_, make_append(channel, kA, written, written)).result, WriteResult::ok);
      EXPECT_EQ(store_->read(read_of("first")).strokes.size(), written);
      store_->check_part("");
    }
  });
  EXPECT_EQ(store_->rewrite([](const RewriteProgress&) { return true; }), "");
  has_ended = true;
  writer.join();
  EXPECT_FALSE(has_secret());
  EXPECT_EQ(store_->usage().deleted_since_us, 0U);
  restart();
  EXPECT_FALSE(store_->wal_damaged());
  EXPECT_THAT(store_->meta(),
              testing::ElementsAre(testing::Pair(kSearchedMark, "7"), testing::Pair(kCompleteMark, "7")))
      << "the file is no copy, and has its index";
  EXPECT_EQ(store_->read(read_of("kept")).strokes.size(), kKept);
  for (const char* channel : {"first", "last"})
    EXPECT_EQ(store_->read(read_of(channel)).strokes.size(), written);
  EXPECT_EQ(store_->heads().size(), 4U);
}

TEST_F(LiveRewrite, ADeletionOfThatTimeHoldsAndAsksForTheNextRewrite) {
  const std::string failure = store_->rewrite([this](const RewriteProgress& progress) {
    return progress.records < 100 || !store_->has_channel("another") || store_->erase("another").done;
  });
  EXPECT_EQ(failure, "");
  EXPECT_FALSE(has_secret());
  EXPECT_NE(store_->usage().deleted_since_us, 0U);
  restart();
  EXPECT_THAT(store_->read(read_of("another")).strokes, testing::IsEmpty());
  EXPECT_EQ(store_->usage().strokes, kKept);
}

TEST_F(LiveRewrite, AStopOrAFullDiskLeavesTheStoreAsItWas) {
  EXPECT_THAT(store_->rewrite([](const RewriteProgress& progress) { return progress.records < 100; }),
              testing::HasSubstr("asked to stop"));
  const auto fills_disk = [](const RewriteProgress&) {
    faults.fallocate_errno = ENOSPC;
    return true;
  };
  EXPECT_THAT(store_->rewrite(fills_disk), testing::HasSubstr("no space"));
  faults.fallocate_errno = 0;
  EXPECT_FALSE(std::filesystem::exists(folder_of_copy(folder_.path())));
  EXPECT_EQ(write(*store_, make_append("later", kA, 1, 1)).result, WriteResult::ok);
  restart();
  EXPECT_NE(store_->usage().deleted_since_us, 0U);
  EXPECT_EQ(store_->read(read_of("kept")).strokes.size(), kKept);
}

TEST_F(LiveRewrite, EveryWayToRunOutOfSpaceGetsTheSameRemedy) {
  for (std::atomic<int>* const call : {&faults.mkdir_errno, &faults.fallocate_errno}) {
    for (const int error : {ENOSPC, EDQUOT, EFBIG}) {
      *call = error;
      EXPECT_THAT(store_->rewrite([](const RewriteProgress&) { return true; }),
                  testing::HasSubstr("no space for the new file"))
          << error;
      *call = 0;
    }
  }
}

TEST(FillingDisk, NoRefusedWriteOfADeletionOrRewriteEndsTheStore) {
  const auto go_on = [](const RewriteProgress&) { return true; };
  bool was_refused = true;
  for (int spared = 0; was_refused; ++spared) {
    SCOPED_TRACE("full after " + std::to_string(spared) + " writes");
    const TemporaryFolder folder;
    const auto open_store = [&] { return open_wal_store(folder, std::chrono::hours(1), kMiB / 16); };
    auto store = open_store();
    ASSERT_EQ(write(*store, make_append("deleted", kA, 1, 3, kSecret)).result, WriteResult::ok);
    ASSERT_EQ(write(*store, make_append("kept", kA, 1, 3)).result, WriteResult::ok);
    {
      const FaultsEnd end;
      faults.spared_writes = spared;
      faults.write_errno = spared % 2 == 0 ? ENOSPC : EDQUOT;
      store->erase("deleted");
      EXPECT_THAT(store->rewrite(go_on), testing::AnyOf("", testing::HasSubstr(". Free ")));
      was_refused = faults.spared_writes < 0;
    }
    ASSERT_TRUE(was_refused || spared > 0);
    ASSERT_NE(write(*store, make_append("later", kA, 1, 1)).result, WriteResult::fatal);
    store.reset();
    store = open_store();
    EXPECT_FALSE(store->wal_damaged());
    EXPECT_EQ(store->read(read_of("kept")).strokes.size(), 3U);
    EXPECT_TRUE(store->erase("deleted").done);
    EXPECT_EQ(store->rewrite(go_on), "");
    for (const char* name : {"/data.mdb", "/journal.0", "/journal.1"})
      EXPECT_FALSE(holds_text(file_bytes(folder.path() + name), kSecret)) << name;
  }
}

}  // namespace
}  // namespace inkmesh::store::live_rewrite_test
