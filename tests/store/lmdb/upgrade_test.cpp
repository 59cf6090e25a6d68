// The upgrade of a store from format 4: everything is served at each step, whatever interrupts it.
#include <gtest/gtest.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

#include "store/file_repair.h"
#include "store/format_4.h"
#include "store/loop_disk.h"
#include "store/stored_bytes.h"
#include "store/stroke_data.h"

namespace inkmesh::store::upgrade_test {
namespace {

const Origin kA = "ws1~00000000";
const Origin kB = "ws2~11111111";
constexpr Seq kLast = 7'000;  // each table takes several transactions
constexpr Seq kRemoved = 2'500;

bool go_on(const RewriteProgress&) {
  return true;
}

/// As a node does. Returns why it has stopped.
std::string upgrade(DiskStore& store, const ContinueRewrite& continues = go_on) {
  const std::string failure = store.pack_old_records(continues);
  return store.usage().upgrade == Upgrade::shrinking ? store.rewrite(continues) : failure;
}

class StoreUpgrade : public testing::Test {
 protected:
  /// The data compresses so well that the conversion leaves few free pages.
  void make_old_store(const std::string& folder) {
    {
      const auto store = open_store({folder, 16 * kMiB});
      ASSERT_EQ(write(*store, drawn_).result, WriteResult::ok);
      const StrokePtr removal = removing(make_stroke("plan", kB, 1), RangeSet({{kA, {{1, kRemoved}}}}));
      ASSERT_EQ(write(*store, append_of({removal})).result, WriteResult::ok);
      Compact compact{1, "plan", Cursor(Cursor::Map{{kA, kLast}, {kB, 1}})};
      compact.removed_at = 100;
      ASSERT_TRUE(store->compact(compact).done);
      feed_ = store->changes({}).value().reached;
    }
    format_4::convert(folder);
  }

  void expect_content(DiskStore& store) const {
    Read read = read_of("plan");
    read.removed = Read::Removed::in_place;
    const ReadDone done = store.read(read);
    ASSERT_EQ(done.strokes.size(), kLast + 1);
    for (Seq seq = 1; seq <= kLast; ++seq)
      ASSERT_TRUE(same_content(*done.strokes[seq - 1], *drawn_.items[seq - 1].stroke)) << seq;
    for (Op op = 1; op <= kLast; op += 97)
      ASSERT_EQ(store.find_op("plan", "client-of-ws1", op).value().seq, op <= kRemoved ? 0 : op);
    EXPECT_EQ(store.usage().history_strokes, kRemoved + 1);
  }
  void expect_unchanged(DiskStore& store) const {
    expect_content(store);
    EXPECT_EQ(store.usage().strokes, kLast - kRemoved + 2);
    const ChangePage page = store.changes({feed_}).value();
    EXPECT_TRUE(page.entries.empty() && !page.is_reset);
    EXPECT_EQ(page.reached.number, feed_.number);
  }

  const Append drawn_ =
      append_with("plan", kA, 1, kLast, [](Seq seq) { return std::string(500, 'x') + std::to_string(seq); });
  const TemporaryFolder folder_;
  FeedPosition feed_;
};

TEST_F(StoreUpgrade, ContinuesAfterAStopAtEachStepAndShrinksTheFile) {
  make_old_store(folder_.path());
  const StoreUsage before = open_lmdb(folder_)->usage();
  unsigned steps = 0;
  for (Upgrade left = before.upgrade; left == Upgrade::packing && steps < 20; ++steps) {
    const auto store = open_lmdb(folder_);
    unsigned calls = 0;
    upgrade(*store, [&](const RewriteProgress&) { return ++calls == 1; });
    expect_unchanged(*store);
    left = store->usage().upgrade;
  }
  EXPECT_TRUE(steps > 6 && steps < 20) << steps;
  EXPECT_EQ(upgrade(*open_wal_store(folder_)), "");
  const auto store = open_lmdb(folder_);
  expect_unchanged(*store);
  EXPECT_EQ(store->usage().upgrade, Upgrade::done);
  EXPECT_LT(store->usage().used_bytes, before.used_bytes / 10);
  EXPECT_LT(store->usage().file_bytes, before.file_bytes * 3 / 4);
}

TEST_F(StoreUpgrade, AKillLosesNothing) {
  make_old_store(folder_.path());
  // Each process lives longer than the one before, so the upgrade ends on any machine.
  int status = -1;
  for (suseconds_t life_us = 100; status != 0 && !HasFailure(); life_us += life_us / 4) {
    const pid_t child = fork();
    if (child == 0) {
      const auto store = open_store({folder_.path(), 16 * kMiB});
      signal(SIGALRM, [](int) { raise(SIGKILL); });
      const itimerval timer{{}, {life_us / 1'000'000, life_us % 1'000'000}};
      setitimer(ITIMER_REAL, &timer, nullptr);
      _exit(upgrade(*store).empty() ? 0 : 1);
    }
    waitpid(child, &status, 0);
    ASSERT_TRUE(status == 0 || (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL)) << status;
    const OpenedStore opened = open_repaired_store({folder_.path(), 16 * kMiB}, go_on);
    EXPECT_FALSE(opened.is_repaired || opened.store->wal_damaged());
    expect_unchanged(*opened.store);
  }
  EXPECT_EQ(open_lmdb(folder_)->usage().upgrade, Upgrade::done);
}

TEST_F(StoreUpgrade, MakesRoomInAFullMap) {
  make_old_store(folder_.path());
  const auto store = open_lmdb(folder_, std::filesystem::file_size(folder_.file()) + kMiB / 4);
  Seq next = 1;
  while (write(*store, make_noise("other", kA, next, next, 9'000)).result == WriteResult::ok)
    ++next;
  EXPECT_EQ(store->pack_old_records(go_on), "");
  EXPECT_EQ(write(*store, make_noise("other", kA, next, next + 99, 9'000)).result, WriteResult::ok);
  expect_content(*store);
}

TEST_F(StoreUpgrade, MakesRoomOnAFullDisk) {
  const auto disk = LoopDisk::make("ext4", 32);
  if (disk == nullptr) GTEST_SKIP() << "this user may not mount a disk in a file";
  make_old_store(disk->path() + "/ws1");
  disk->fill();
  const auto store = open_store({disk->path() + "/ws1", 16 * kMiB});
  expect_unchanged(*store);
  EXPECT_NE(upgrade(*store), "") << "the smaller file needs room";
  EXPECT_EQ(store->usage().upgrade, Upgrade::shrinking);
  expect_unchanged(*store);
  EXPECT_EQ(write(*store, make_noise("other", kA, 1, 100, 3'000)).result, WriteResult::ok);
  std::filesystem::remove(disk->path() + "/other");
  EXPECT_EQ(upgrade(*store), "");
  expect_content(*store);
}

TEST_F(StoreUpgrade, DamagedRecordsStayReported) {
  make_old_store(folder_.path());
  damage_record(folder_.file(), "strokes", "plan", kA, 3'000);
  damage_record(folder_.file(), "ops", "plan", "client-of-ws1", 4'000);
  const auto store = open_lmdb(folder_);
  ASSERT_EQ(upgrade(*store), "");
  const ReadDone done = store->read(read_of("plan"));
  ASSERT_EQ(done.damaged.size(), 1U);
  EXPECT_EQ(done.damaged[0].seq, 3'000U);
  ASSERT_EQ(store->repair({1, {drawn_.items[2'999].stroke}}).result, WriteResult::ok);
  for (std::string from = "0"; !from.empty();)
    from = store->check_part(from).value().next;
  EXPECT_TRUE(store->find_op("plan", "client-of-ws1", 4'000));
  expect_unchanged(*store);
}

/// Such a key misleads LMDB's search for the records that a run replaces.
TEST_F(StoreUpgrade, AKeyThatIsOutOfOrderIsRepairedFirst) {
  make_old_store(folder_.path());
  const FoundRecord record = record_with(folder_.file(), "strokes", "plan", kA, 3'000);
  ASSERT_EQ(flip(folder_.file(), record.key + record.value, record.key.size() - 3), 1);
  EXPECT_THROW(upgrade(*open_lmdb(folder_)), StoreError);
  const OpenedStore opened = open_repaired_store({folder_.path(), 16 * kMiB}, go_on);
  EXPECT_TRUE(opened.is_repaired);
  ASSERT_EQ(upgrade(*opened.store), "");
  ASSERT_EQ(opened.store->repair({1, {drawn_.items[2'999].stroke}}).result, WriteResult::ok);
  expect_content(*opened.store);
}

}  // namespace
}  // namespace inkmesh::store::upgrade_test
