// The files of the write-ahead log: recovery of flushed entries, of a torn last entry and after lost entries.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>
#include <filesystem>
#include <fstream>

#include "store/faults.h"
#include "store/fixture.h"
#include "store/wal/wal.h"

namespace inkmesh::store::wal_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

const Origin kA = "ws1~00000000";
constexpr std::size_t kSegmentBytes = 8 * kWalBlockBytes;

int put(Wal& wal, Seq first, Seq last, const std::string& data = "{}") {
  WalEntryWriter entry;
  entry.begin();
  for (const Append::Item& item : make_append("drawing", kA, first, last, data).items)
    entry.add(item);
  bool flush_failed = false;
  return wal.append(entry, flush_failed);
}

std::vector<Seq> seqs(const RecoveredWal::Segment& segment) {
  std::vector<Seq> seqs;
  for (const Append::Item& item : segment.items)
    seqs.push_back(item.stroke->seq);
  return seqs;
}

class WalFiles : public testing::Test {
 protected:
  RecoveredWal recover(std::uint64_t applied = 0) const {
    return Wal(folder_.path(), kSegmentBytes, applied).take_recovered();
  }
  std::string file(int which) const {
    return folder_.path() + "/journal." + std::to_string(which);
  }
  void overwrite(int which, std::size_t at, const std::string& bytes) const {
    std::fstream out(file(which), std::ios::in | std::ios::out | std::ios::binary);
    out.seekp(static_cast<std::streamoff>(at));
    out << bytes;
    ASSERT_TRUE(out.good());
  }

  TemporaryFolder folder_;
};

TEST_F(WalFiles, ShorterSegmentsOfEarlierReleasesAreLengthenedAndKeepTheirEntries) {
  {
    Wal wal(folder_.path(), kSegmentBytes / 2, 0);
    ASSERT_EQ(put(wal, 1, 3), 0);
  }
  const RecoveredWal recovered = recover();
  ASSERT_EQ(recovered.segments.size(), 1U);
  EXPECT_THAT(seqs(recovered.segments[0]), ElementsAre(1, 2, 3));
  EXPECT_FALSE(recovered.damaged);
  for (const int which : {0, 1})
    EXPECT_EQ(std::filesystem::file_size(file(which)), kSegmentBytes);
}

TEST_F(WalFiles, ANewLogIsTwoEmptyFilesOfFixedSize) {
  const RecoveredWal nothing = recover();
  EXPECT_THAT(nothing.segments, IsEmpty());
  EXPECT_FALSE(nothing.damaged);
  EXPECT_EQ(std::filesystem::file_size(file(0)), kSegmentBytes);
  EXPECT_EQ(std::filesystem::file_size(file(1)), kSegmentBytes);
}

TEST_F(WalFiles, AppendedStrokesAreRecoveredInOrder) {
  {
    Wal wal(folder_.path(), kSegmentBytes, 0);
    ASSERT_EQ(put(wal, 1, 3), 0);
    ASSERT_EQ(put(wal, 4, 4), 0);
  }
  const RecoveredWal first = recover();
  ASSERT_EQ(first.segments.size(), 1U);
  EXPECT_THAT(seqs(first.segments[0]), ElementsAre(1, 2, 3, 4));
  {
    Wal wal(folder_.path(), kSegmentBytes, 0);
    ASSERT_EQ(put(wal, 5, 5), 0);
    wal.next_segment();
    ASSERT_EQ(put(wal, 6, 6), 0);
  }
  const RecoveredWal both = recover();
  ASSERT_EQ(both.segments.size(), 2U);
  EXPECT_THAT(seqs(both.segments[0]), ElementsAre(1, 2, 3, 4, 5));
  EXPECT_THAT(seqs(both.segments[1]), ElementsAre(6));
  EXPECT_LT(both.segments[0].generation, both.segments[1].generation);
  EXPECT_FALSE(both.damaged);
}

TEST_F(WalFiles, StrokesUpToTheLastCheckpointAreNotRecovered) {
  std::uint64_t applied = 0;
  {
    Wal wal(folder_.path(), kSegmentBytes, 0);
    ASSERT_EQ(put(wal, 1, 3), 0);
    applied = wal.generation();
    wal.next_segment();
    ASSERT_EQ(put(wal, 4, 4), 0);
  }
  const RecoveredWal rest = recover(applied);
  ASSERT_EQ(rest.segments.size(), 1U);
  EXPECT_THAT(seqs(rest.segments[0]), ElementsAre(4));
  EXPECT_FALSE(rest.damaged);
  EXPECT_THAT(recover(applied + 1).segments, IsEmpty());
}

TEST_F(WalFiles, AReusedSegmentHidesItsEarlierEntries) {
  {
    Wal wal(folder_.path(), kSegmentBytes, 0);
    for (Seq seq = 1; seq <= 8; ++seq)
      ASSERT_EQ(put(wal, seq, seq), 0);
    wal.next_segment();
    wal.next_segment();
    ASSERT_EQ(put(wal, 9, 9), 0);
  }
  const RecoveredWal rest = recover(2);
  ASSERT_EQ(rest.segments.size(), 1U);
  EXPECT_THAT(seqs(rest.segments[0]), ElementsAre(9));
  EXPECT_FALSE(rest.damaged) << "old entries past the last new one are not lost entries";
}

TEST_F(WalFiles, ATornLastEntryIsIgnoredAndOverwritten) {
  {
    Wal wal(folder_.path(), kSegmentBytes, 0);
    ASSERT_EQ(put(wal, 1, 1), 0);
    ASSERT_EQ(put(wal, 2, 2, std::string(6'000, '1')), 0);
  }
  overwrite(0, 2 * kWalBlockBytes, std::string(kWalBlockBytes, '\0'));
  {
    Wal wal(folder_.path(), kSegmentBytes, 0);
    const RecoveredWal torn = wal.take_recovered();
    ASSERT_EQ(torn.segments.size(), 1U);
    EXPECT_THAT(seqs(torn.segments[0]), ElementsAre(1));
    EXPECT_FALSE(torn.damaged) << "it was never acknowledged";
    ASSERT_EQ(put(wal, 2, 2), 0);
  }
  EXPECT_THAT(seqs(recover().segments.at(0)), ElementsAre(1, 2));
}

TEST_F(WalFiles, AMissingEntryBeforeOthersIsDamage) {
  {
    Wal wal(folder_.path(), kSegmentBytes, 0);
    for (Seq seq = 1; seq <= 3; ++seq)
      ASSERT_EQ(put(wal, seq, seq), 0);
  }
  overwrite(0, kWalBlockBytes + 40, "x");
  const RecoveredWal rest = recover();
  EXPECT_TRUE(rest.damaged);
  ASSERT_EQ(rest.segments.size(), 1U);
  EXPECT_THAT(seqs(rest.segments[0]), ElementsAre(1));
  overwrite(0, 40, "x");
  EXPECT_TRUE(recover().damaged) << "the first ones are missing";
  EXPECT_THAT(recover().segments, IsEmpty());
}

TEST_F(WalFiles, AFailedFlushDiffersFromAFullDisk) {
  const FaultsEnd end;
  Wal wal(folder_.path(), kSegmentBytes, 0);
  WalEntryWriter entry;
  entry.begin();
  entry.add(make_append("drawing", kA, 1, 1).items[0]);
  bool flush_failed = false;
  faults.write_errno = ENOSPC;
  EXPECT_EQ(wal.append(entry, flush_failed), ENOSPC);
  EXPECT_FALSE(flush_failed);
  faults.write_errno = 0;
  faults.fdatasync_errno = EIO;
  EXPECT_EQ(put(wal, 1, 1), EIO);
  entry.begin();
  entry.add(make_append("drawing", kA, 1, 1).items[0]);
  EXPECT_EQ(wal.append(entry, flush_failed), EIO);
  EXPECT_TRUE(flush_failed);
}

TEST_F(WalFiles, ClearingTellsAFailedFlushFromAFullDisk) {
  const FaultsEnd end;
  Wal wal(folder_.path(), kSegmentBytes, 0);
  bool flush_failed = false;
  faults.write_errno = ENOSPC;
  EXPECT_EQ(wal.clear(flush_failed), ENOSPC);
  EXPECT_FALSE(flush_failed);
  faults.write_errno = 0;
  faults.fdatasync_errno = ENOSPC;
  EXPECT_EQ(wal.clear(flush_failed), ENOSPC);
  EXPECT_TRUE(flush_failed);
}

TEST_F(WalFiles, EachAppendIsOneFlush) {
  Wal wal(folder_.path(), kSegmentBytes, 0);
  const unsigned before = faults.fdatasync_calls;
  ASSERT_EQ(put(wal, 1, 1), 0);
  EXPECT_EQ(faults.fdatasync_calls - before, 1U);
  ASSERT_EQ(put(wal, 2, 40), 0);
  EXPECT_EQ(faults.fdatasync_calls - before, 2U);
}

TEST_F(WalFiles, AFileSystemThatRefusesDirectWritesGetsOthers) {
  const FaultsEnd end;
  {
    Wal wal(folder_.path(), kSegmentBytes, 0);
    faults.direct_write_errno = EINVAL;
    ASSERT_EQ(put(wal, 1, 1), 0);
    ASSERT_EQ(put(wal, 2, 2), 0);
  }
  EXPECT_THAT(seqs(recover().segments.at(0)), ElementsAre(1, 2));
}

TEST_F(WalFiles, ASegmentOfAnotherSizeIsRecovered) {
  {
    Wal wal(folder_.path(), kSegmentBytes, 0);
    for (Seq seq = 1; seq <= 8; ++seq)
      ASSERT_EQ(put(wal, seq, seq), 0);
  }
  Wal wal(folder_.path(), 4 * kWalBlockBytes, 0);
  EXPECT_EQ(wal.take_recovered().segments.at(0).items.size(), 8U);
  WalEntryWriter entry;
  entry.begin();
  entry.add(make_append("drawing", kA, 9, 9).items[0]);
  EXPECT_FALSE(wal.fits(entry));
}

}  // namespace
}  // namespace inkmesh::store::wal_test
