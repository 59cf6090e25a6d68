// Segments of the write-ahead log that grow while thousands of people draw, and shrink afterwards.
#include "store/wal/segment_size.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <string>
#include <thread>

#include "store/faults.h"
#include "store/fixture.h"
#include "store/wal/wal_store.h"
#include "support/patience.h"

namespace inkmesh::store::segment_size_test {
namespace {

constexpr std::size_t kUsual = 8 * kMiB;
constexpr SpareRoom kPlenty{std::uint64_t{8} << 30, std::uint64_t{64} << 30};

TEST(SegmentSize, OnlyManyLogsInAWellFilledSegmentMakeItGrow) {
  EXPECT_EQ(next_segment_bytes(kUsual, {kUsual, 900}, kPlenty), kUsual) << "few logs with long runs";
  EXPECT_EQ(next_segment_bytes(kUsual, {2 * kMiB, 8'192}, kPlenty), kUsual) << "many logs with little in all";
  EXPECT_EQ(next_segment_bytes(kUsual, {kUsual, 2'400}, kPlenty), 16 * kMiB);
  EXPECT_EQ(next_segment_bytes(kUsual, {kUsual, 5'000}, kPlenty), 24 * kMiB);
  EXPECT_EQ(next_segment_bytes(kUsual, {24 * kMiB, 50'000}, kPlenty), 32 * kMiB);
}

TEST(SegmentSize, ShortMemoryOrAFullDiskKeepTheUsualSize) {
  const SegmentUse busy{32 * kMiB, 5'000};
  EXPECT_EQ(next_segment_bytes(kUsual, busy, {128 * kMiB, kPlenty.disk}), kUsual);
  EXPECT_EQ(next_segment_bytes(kUsual, busy, {256 * kMiB, kPlenty.disk}), 16 * kMiB);
  EXPECT_EQ(next_segment_bytes(kUsual, busy, {kPlenty.memory, 512 * kMiB}), kUsual);
  EXPECT_EQ(next_segment_bytes(kUsual, busy, {}), kUsual);
}

constexpr std::size_t kSmall = 64 * kWalBlockBytes;
constexpr int kDrawings = 200;
const Origin kAuthor = "ws1~00000000";

std::unique_ptr<WalStore> open_small(const TemporaryFolder& folder, std::chrono::milliseconds checkpoint_after) {
  auto store = std::make_unique<WalStore>(open_lmdb_store({folder.path(), 1024 * kMiB}),
                                          WalSettings{folder.path(), kSmall, checkpoint_after});
  store->set_free_memory(kPlenty.memory);
  return store;
}

std::uintmax_t longer_segment_bytes(const TemporaryFolder& folder) {
  return std::max(std::filesystem::file_size(folder.path() + "/journal.0"),
                  std::filesystem::file_size(folder.path() + "/journal.1"));
}

/// Gives each drawing one more stroke.
void draw_round(WalStore& store, Seq& rounds) {
  ++rounds;
  Append round;
  for (int i = 0; i < kDrawings; ++i)
    round.items.push_back(make_append("drawing" + std::to_string(i), kAuthor, rounds, rounds).items.front());
  ASSERT_EQ(write(store, round).result, WriteResult::ok);
}

/// Returns the rounds that it took.
Seq draw_until_both_have_grown(WalStore& store, const TemporaryFolder& folder) {
  Seq rounds = 0;
  const auto end = std::chrono::steady_clock::now() + kPatience;
  while (shorter_segment_bytes(folder.path()) <= kSmall && std::chrono::steady_clock::now() < end)
    draw_round(store, rounds);
  EXPECT_GT(shorter_segment_bytes(folder.path()), kSmall);
  return rounds;
}

void expect_all(WalStore& store, Seq rounds) {
  EXPECT_FALSE(store.wal_damaged());
  for (int i = 0; i < kDrawings; ++i)
    ASSERT_EQ(store.read(read_of("drawing" + std::to_string(i))).strokes.size(), rounds) << i;
}

/// Copies the files as a crash would leave them. No checkpoint may run.
void copy_store(const TemporaryFolder& from, const TemporaryFolder& to) {
  for (const char* name : {"data.mdb", "journal.0", "journal.1", "wal.hint"})
    std::filesystem::copy_file(from.path() + "/" + name, to.path() + "/" + name);
}

bool shrinks_soon(const TemporaryFolder& folder) {
  const auto end = std::chrono::steady_clock::now() + kPatience;
  while (longer_segment_bytes(folder) != kSmall && std::chrono::steady_clock::now() < end)
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  return longer_segment_bytes(folder) == kSmall;
}

TEST(SegmentSize, BothSegmentsShrinkWhenTheLoadEnds) {
  const TemporaryFolder folder;
  const auto store = open_small(folder, std::chrono::milliseconds(500));
  Seq rounds = draw_until_both_have_grown(*store, folder);
  store->check_files();
  EXPECT_TRUE(shrinks_soon(folder));
  store->check_files();  // would throw for a file that somebody else has shortened
  draw_round(*store, rounds);
  expect_all(*store, rounds);
}

TEST(SegmentSize, CrashesWithGrownAndWithShrunkSegmentsLoseNothing) {
  const TemporaryFolder folder;
  const TemporaryFolder crashed;
  const TemporaryFolder crashed_again;
  Seq rounds = 0;
  {
    // Like 0.5.0 with grown segments, this store notes their size as the usual one.
    const auto store = open_wal_store(folder, std::chrono::hours(1), 4 * kSmall);
    draw_round(*store, rounds);
    copy_store(folder, crashed);
  }
  {
    const auto store = open_small(crashed, std::chrono::hours(1));
    EXPECT_EQ(longer_segment_bytes(crashed), kSmall);
    expect_all(*store, rounds);
    draw_round(*store, rounds);
    copy_store(crashed, crashed_again);
  }
  expect_all(*open_small(crashed_again, std::chrono::hours(1)), rounds);
}

TEST(SegmentSize, EntriesPastTheUsualSizeAreRecovered) {
  const TemporaryFolder folder;
  Wal wal(folder.path(), kSmall, 0);
  const Wal::Written other = wal.written()[wal.written()[0].path == wal.path() ? 1 : 0];
  bool flush_failed = false;
  ASSERT_EQ(lengthen_segment(other.fd, 3 * kSmall, flush_failed), 0);
  const std::uint64_t applied = wal.generation();
  wal.next_segment(3 * kSmall);
  WalEntryWriter entry;
  Seq entries = 0;
  for (;; ++entries) {
    entry.begin();
    entry.add(make_append("drawing", kAuthor, entries + 1, entries + 1).items.front());
    if (!wal.fits(entry)) break;
    ASSERT_EQ(wal.append(entry, flush_failed), 0);
  }
  EXPECT_EQ(entries, 3 * kSmall / kWalBlockBytes);
  ASSERT_EQ(wal.shorten(), 0);

  const TemporaryFolder crashed;
  for (const char* name : {"journal.0", "journal.1", "wal.hint"})
    std::filesystem::copy_file(folder.path() + "/" + name, crashed.path() + "/" + name);
  const RecoveredWal recovered = Wal(crashed.path(), kSmall, applied).take_recovered();
  EXPECT_FALSE(recovered.damaged || recovered.is_cut);
  ASSERT_EQ(recovered.segments.size(), 1U);
  EXPECT_EQ(recovered.segments[0].items.size(), entries);
}

TEST(SegmentSize, AFullDiskIsToldFromAFailedFlush) {
  const TemporaryFolder folder;
  const Wal wal(folder.path(), kSmall, 0);
  const FaultsEnd end;
  bool flush_failed = false;
  faults.write_errno = ENOSPC;
  EXPECT_EQ(lengthen_segment(wal.last_written().fd, 2 * kSmall, flush_failed), ENOSPC);
  EXPECT_FALSE(flush_failed);
  faults.write_errno = 0;
  faults.fdatasync_errno = EIO;
  EXPECT_EQ(lengthen_segment(wal.last_written().fd, 2 * kSmall, flush_failed), EIO);
  EXPECT_TRUE(flush_failed);
}

}  // namespace
}  // namespace inkmesh::store::segment_size_test
