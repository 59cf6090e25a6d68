// The store of a node: crashes, checkpoints from the write-ahead log to LMDB, and reads during them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <thread>

#include "store/disk.h"
#include "store/faults.h"
#include "store/file_repair.h"
#include "store/wal/wal_store.h"
#include "support/fake_tables.h"
#include "support/patience.h"

namespace inkmesh::store::wal_store_test {
namespace {

using testing::IsEmpty;
using testing::Not;

const Origin kA = "ws1~00000000";
const Origin kB = "ws2~00000000";
constexpr std::chrono::hours kNever{1};
constexpr std::chrono::milliseconds kNow{0};

std::vector<Seq> seqs_of(DiskStore& store, const Channel& channel, const Origin& origin) {
  Read read = read_of(channel);
  read.only = origin;
  std::vector<Seq> seqs;
  for (const StrokePtr& stroke : store.read(read).strokes)
    seqs.push_back(stroke->seq);
  return seqs;
}

std::vector<Seq> up_to(Seq last) {
  std::vector<Seq> seqs;
  for (Seq seq = 1; seq <= last; ++seq)
    seqs.push_back(seq);
  return seqs;
}

/// Copies the files as a crash would leave them now. Each is read to its end: a checkpoint may extend it meanwhile.
void copy_files(const TemporaryFolder& from, const TemporaryFolder& to) {
  for (const char* name : {"data.mdb", "journal.0", "journal.1"})
    std::ofstream(to.path() + "/" + name, std::ios::binary)
        << std::ifstream(from.path() + "/" + name, std::ios::binary).rdbuf();
}

/// A substitute for LMDB whose appends can fail.
class FakeLmdb : public FakeTables {
 public:
  WriteOutcome append(const std::vector<const Append*>& groups) override {
    if (full_ || strokes_in(groups) > room_) return {WriteResult::full, "no room"};
    while (hangs_)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    if (broken_) return {WriteResult::fatal, "the disk is gone"};
    return FakeTables::append(groups);
  }

  std::optional<KnownOp> find_op(const Channel& channel, const ClientName& client, Op op) override {
    ++op_look_ups_;
    return FakeTables::find_op(channel, client, op);
  }
  Op highest_op(const Channel& channel, const ClientName& client) override {
    ++op_look_ups_;
    while (reads_hang_)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    return FakeTables::highest_op(channel, client);
  }

  std::atomic<unsigned> op_look_ups_{0};
  std::atomic<bool> full_{false};
  std::atomic<bool> broken_{false};
  std::atomic<bool> hangs_{false};
  std::atomic<bool> reads_hang_{false};
  std::atomic<std::size_t> room_{SIZE_MAX};  ///< strokes that one transaction can take

 private:
  static std::size_t strokes_in(const std::vector<const Append*>& groups) {
    std::size_t strokes = 0;
    for (const Append* group : groups)
      strokes += group->items.size();
    return strokes;
  }
};

struct WithFakeLmdb {
  explicit WithFakeLmdb(std::chrono::milliseconds checkpoint_after, std::size_t blocks = 64)
      : store(std::make_unique<WalStore>(std::unique_ptr<TableStore>(lmdb),
                                         WalSettings{folder.path(), blocks * kWalBlockBytes, checkpoint_after})) {}

  TemporaryFolder folder;
  FakeLmdb* const lmdb = new FakeLmdb;
  const std::unique_ptr<WalStore> store;
};

template <typename Condition>
bool soon(const Condition& condition) {
  const auto end = std::chrono::steady_clock::now() + kPatience;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > end) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }
  return true;
}

TEST(WalStore, ACrashLosesNoAcknowledgedStroke) {
  const TemporaryFolder folder;
  const TemporaryFolder crashed;
  {
    const auto store = open_wal_store(folder, kNever);
    ASSERT_EQ(write(*store, make_append("drawing", kA, 1, 5)).result, WriteResult::ok);
    ASSERT_EQ(write(*store, make_append("drawing", kB, 1, 2)).result, WriteResult::ok);
    ASSERT_EQ(write(*store, make_append("other", kA, 1, 1)).result, WriteResult::ok);
    copy_files(folder, crashed);
  }
  const auto store = open_wal_store(crashed, kNever);
  EXPECT_EQ(seqs_of(*store, "drawing", kA), up_to(5));
  EXPECT_EQ(seqs_of(*store, "drawing", kB), up_to(2));
  EXPECT_EQ(store->heads().size(), 3U);
  EXPECT_EQ(store->heads()[0].running_hash, make_append("drawing", kA, 1, 5).items.back().running_hash);
  EXPECT_EQ(store->usage().strokes, 8U);
  EXPECT_EQ(store->usage().channels, 2U);
  EXPECT_TRUE(store->find_op("drawing", "client-of-ws1", 5));
  EXPECT_FALSE(store->wal_damaged());
  ASSERT_EQ(write(*store, make_append("drawing", kA, 6, 6)).result, WriteResult::ok);
  EXPECT_EQ(seqs_of(*store, "drawing", kA), up_to(6));
}

TEST(WalStore, ThePositionCountsAppendsAndNothingElse) {
  const TemporaryFolder folder;
  const auto open = [](const TemporaryFolder& at) { return open_wal_store(at, kNever, 16 * kWalBlockBytes); };
  auto store = open(folder);
  for (Seq seq = 1; seq <= 12; ++seq) {
    const Append append =
        seq % 4 == 0 ? append_of({make_gap("drawing", kA, seq, seq)}) : make_append("drawing", kA, seq, seq);
    ASSERT_EQ(write(*store, append).result, WriteResult::ok);
    if (seq == 2) store->repair({});  // waits for a checkpoint
    if (seq == 6) {
      ASSERT_EQ(store->rewrite([](const RewriteProgress&) { return true; }), "");
    }
    if (seq == 9) {
      store.reset();
      store = open(folder);
    }
    EXPECT_EQ(store->position(), seq);
    const TemporaryFolder crashed;
    copy_files(folder, crashed);
    for (int start = 0; start < 2; ++start)
      EXPECT_EQ(open(crashed)->position(), seq);
  }
  ASSERT_EQ(write(*store, make_append("drawing", kA, 13, 13)).result, WriteResult::ok);
  const TemporaryFolder without_log;
  std::filesystem::copy_file(folder.file(), without_log.file());
  EXPECT_EQ(open(without_log)->position(), 12U);
}

TEST(WalStore, ALargeNoteSurvivesARewriteAndARepair) {
  const TemporaryFolder folder;
  const std::string note(std::size_t{256} << 10, 'n');
  const auto go_on = [](const RewriteProgress&) { return true; };
  ASSERT_EQ(open_wal_store(folder)->put_meta({{"large", note}}).result, WriteResult::ok);
  ASSERT_EQ(open_wal_store(folder)->rewrite(go_on), "");
  std::ofstream(folder.path() + "/damaged").close();
  const OpenedStore opened = open_repaired_store({folder.path(), 64 * kMiB}, go_on);
  EXPECT_TRUE(opened.is_repaired);
  EXPECT_TRUE(opened.store->meta()["large"] == note);
}

TEST(WalStore, ACrashLosesNoRemoval) {
  const TemporaryFolder folder;
  const TemporaryFolder crashed;
  const RangeSet named({{kA, {{1, 1}, {5, 9}}}, {kB, {{2, 2}}}});
  const StrokePtr removal = removing(make_stroke("drawing", kA, 2), named);
  const StrokePtr moved = removing(make_stroke("drawing", kA, 3), named, false);
  {
    const auto store = open_wal_store(folder, kNever);
    ASSERT_EQ(
        write(*store, append_of({make_stroke("drawing", kA, 1), removal, moved, make_stroke("drawing", kA, 4)})).result,
        WriteResult::ok);
    copy_files(folder, crashed);
  }
  const auto store = open_wal_store(crashed, kNever);
  EXPECT_FALSE(store->wal_damaged());
  ASSERT_EQ(store->heads().size(), 1U);
  EXPECT_TRUE(store->heads().front().has_removals);
  const ReadDone done = store->read(read_of("drawing"));
  ASSERT_EQ(done.strokes.size(), 4U);
  EXPECT_TRUE(same_content(*done.strokes[1], *removal));
  EXPECT_TRUE(same_content(*done.strokes[2], *moved));
  EXPECT_EQ(done.strokes[3]->removes, nullptr);
}

TEST(WalStore, ACrashAfterACompactionLosesNothing) {
  const TemporaryFolder folder;
  const auto store = open_wal_store(folder, kNever);
  ASSERT_EQ(write(*store, make_append("drawing", kA, 1, 5)).result, WriteResult::ok);
  ASSERT_EQ(write(*store, append_of({removing(make_stroke("drawing", kB, 1), RangeSet({{kA, {{2, 4}}}}))})).result,
            WriteResult::ok);
  ASSERT_TRUE(store->compact({1, "drawing", Cursor(Cursor::Map{{kA, 5}, {kB, 1}})}).done);
  ASSERT_EQ(write(*store, make_append("drawing", kA, 6, 7)).result, WriteResult::ok);
  ASSERT_EQ(write(*store, append_of({make_gap("drawing", kA, 8, 20)})).result, WriteResult::ok);
  ASSERT_EQ(write(*store, make_append("drawing", kA, 21, 22)).result, WriteResult::ok);
  const TemporaryFolder crashed;
  copy_files(folder, crashed);
  const auto again = open_wal_store(crashed, kNever);
  EXPECT_FALSE(again->wal_damaged());
  EXPECT_EQ(seqs_of(*again, "drawing", kA), (std::vector<Seq>{1, 4, 5, 6, 7, 20, 21, 22}));
  ASSERT_EQ(write(*again, make_append("drawing", kA, 23, 23)).result, WriteResult::ok);
}

TEST(WalStore, ACompactionIsNotDoneWhileLmdbIsFull) {
  WithFakeLmdb with(kNever);
  ASSERT_EQ(write(*with.store, make_append("drawing", kA, 1, 5)).result, WriteResult::ok);
  ASSERT_EQ(write(*with.store, append_of({removing(make_stroke("drawing", kB, 1), RangeSet({{kA, {{2, 4}}}}))})).result,
            WriteResult::ok);
  const Compact compact{1, "drawing", Cursor(Cursor::Map{{kA, 5}, {kB, 1}})};
  with.lmdb->full_ = true;
  EXPECT_FALSE(with.store->compact(compact).done);
  with.lmdb->full_ = false;
  EXPECT_TRUE(soon([&] { return with.store->compact(compact).done; }));
  EXPECT_EQ(seqs_of(*with.store, "drawing", kA), (std::vector<Seq>{1, 4, 5}));
}

/// Strokes are appended and read while the channel is compacted again and again.
TEST(WalStore, WritersAndReadersGoOnDuringCompactions) {
  const TemporaryFolder folder;
  const auto store = open_wal_store(folder, kNow, 8 * kWalBlockBytes);
  constexpr Seq last = 600;
  std::atomic<Seq> head{0};
  std::thread compactor([&] {
    while (head < last) {
      Cursor upto;
      if (const Seq seq = head; seq != 0) upto.set(kA, seq);
      EXPECT_TRUE(store->compact({1, "drawing", upto}).done);
    }
  });
  std::thread reader([&] {
    while (head < last) {
      const Seq least = head;
      const ReadDone done = store->read(read_of("drawing"));
      EXPECT_THAT(done.damaged, IsEmpty());
      Seq next = 1;
      for (const StrokePtr& stroke : done.strokes) {
        EXPECT_EQ(first_seq(*stroke), next);
        next = stroke->seq + 1;
      }
      EXPECT_GT(next, least);
    }
  });
  for (Seq seq = 1; seq <= last; ++seq) {
    StrokePtr stroke = make_stroke("drawing", kA, seq);
    if (seq % 10 == 0) stroke = removing(stroke, RangeSet({{kA, {{seq - 8, seq - 3}}}}));
    EXPECT_EQ(write(*store, append_of({stroke})).result, WriteResult::ok);
    head = seq;
  }
  compactor.join();
  reader.join();
  ASSERT_TRUE(store->compact({1, "drawing", Cursor(Cursor::Map{{kA, last}})}).done);
  const ReadDone done = store->read(read_of("drawing"));
  EXPECT_EQ(done.strokes.size(), 5 * last / 10) << "of ten strokes three, the gap of six, and that of the removal";
}

TEST(WalStore, ACrashAfterAnyEntryLosesNothing) {
  const TemporaryFolder folder;
  const auto store = open_wal_store(folder, kNever, 4 * kWalBlockBytes);
  for (Seq seq = 1; seq <= 11; ++seq) {
    ASSERT_EQ(write(*store, make_append("drawing", kA, seq, seq)).result, WriteResult::ok);
    const TemporaryFolder crashed;
    copy_files(folder, crashed);
    EXPECT_EQ(seqs_of(*open_wal_store(crashed), "drawing", kA), up_to(seq)) << "some strokes are in LMDB by now";
  }
}

TEST(WalStore, ADestroyedStoreLeavesAllStrokesInLmdb) {
  const TemporaryFolder folder;
  {
    const auto store = open_wal_store(folder, kNever);
    ASSERT_EQ(write(*store, make_append("drawing", kA, 1, 5)).result, WriteResult::ok);
  }
  EXPECT_EQ(seqs_of(*open_lmdb(folder), "drawing", kA), up_to(5));
  const auto store = open_wal_store(folder);
  EXPECT_EQ(seqs_of(*store, "drawing", kA), up_to(5));
  EXPECT_EQ(store->usage().strokes, 5U) << "strokes of the WAL are not counted twice";
  EXPECT_THAT(store->meta(), IsEmpty()) << "the entry of the last checkpoint is hidden";
}

TEST(WalStore, ACheckpointFollowsAfterItsDelay) {
  WithFakeLmdb with(std::chrono::milliseconds(50));
  ASSERT_EQ(write(*with.store, make_append("drawing", kA, 1, 5)).result, WriteResult::ok);
  EXPECT_TRUE(soon([&] { return with.lmdb->head("drawing", kA) == 5; }));
  ASSERT_EQ(write(*with.store, make_append("drawing", kA, 6, 6)).result, WriteResult::ok);
  EXPECT_TRUE(soon([&] { return with.lmdb->head("drawing", kA) == 6; }));
}

TEST(WalStore, ABacklogIsReportedLongBeforeAWriterHasToWait) {
  const WithFakeLmdb wal(kNever);
  wal.lmdb->hangs_ = true;
  const std::string data(kWalBlockBytes / 2, 'x');
  Seq seq = 0;
  const auto append = [&] {
    ++seq;
    EXPECT_EQ(write(*wal.store, make_append("drawing", kA, seq, seq, data)).result, WriteResult::ok);
  };
  while (!wal.store->has_backlog())
    append();
  const Seq in_one_and_a_half_segments = seq;
  EXPECT_GT(seq, 64U);
  while (seq < in_one_and_a_half_segments / 4 * 5)
    append();
  EXPECT_TRUE(wal.store->has_backlog());

  wal.lmdb->hangs_ = false;
  EXPECT_TRUE(soon([&] { return !wal.store->has_backlog(); }));
  EXPECT_TRUE(soon([&] { return wal.lmdb->head("drawing", kA) == seq; })) << "the next checkpoint follows at once";
}

TEST(WalStore, ALargeGroupGoesToLmdbAfterAllEarlierStrokes) {
  WithFakeLmdb with(kNever, 4);
  ASSERT_EQ(write(*with.store, make_append("drawing", kA, 1, 5)).result, WriteResult::ok);
  ASSERT_EQ(with.lmdb->head("drawing", kA), 0U);
  ASSERT_EQ(write(*with.store, make_append("drawing", kA, 6, 9, std::string(3'000, '1'))).result, WriteResult::ok);
  EXPECT_EQ(with.lmdb->head("drawing", kA), 9U);
  ASSERT_EQ(write(*with.store, make_append("drawing", kA, 10, 10)).result, WriteResult::ok);
  EXPECT_EQ(seqs_of(*with.store, "drawing", kA), up_to(10));
  EXPECT_EQ(with.store->usage().strokes, 10U);
  EXPECT_EQ(with.store->usage().channels, 1U);
}

TEST(WalStore, AFullLmdbLosesNothingAndAppendsContinueWhenItHasRoom) {
  WithFakeLmdb with(kNow, 8);
  with.lmdb->full_ = true;
  Seq accepted = 0;
  WriteResult result = WriteResult::ok;
  while (accepted < 1'000 && result == WriteResult::ok) {
    result = write(*with.store, make_append("drawing", kA, accepted + 1, accepted + 1)).result;
    if (result == WriteResult::ok) ++accepted;
  }
  EXPECT_EQ(result, WriteResult::full);
  EXPECT_LE(accepted, 16U) << "the capacity of two segments";
  EXPECT_EQ(seqs_of(*with.store, "drawing", kA), up_to(accepted));
  EXPECT_EQ(write(*with.store, make_append("drawing", kA, accepted + 1, accepted + 1)).result, WriteResult::full);
  with.lmdb->full_ = false;
  EXPECT_TRUE(soon([&] {
    return write(*with.store, make_append("drawing", kA, accepted + 1, accepted + 1)).result == WriteResult::ok;
  }));
  EXPECT_EQ(seqs_of(*with.store, "drawing", kA), up_to(accepted + 1));
  EXPECT_TRUE(soon([&] { return with.lmdb->head("drawing", kA) == accepted + 1; }));
}

TEST(WalStore, ACheckpointUsesSmallerTransactionsWhenOneDoesNotFit) {
  WithFakeLmdb with(kNever);
  with.lmdb->room_ = 3;
  for (Seq seq = 1; seq <= 40; ++seq)
    ASSERT_EQ(write(*with.store, make_append("drawing", kA, seq, seq)).result, WriteResult::ok);
  ASSERT_EQ(with.store->repair({}).result, WriteResult::ok) << "waits for a checkpoint";
  EXPECT_EQ(with.lmdb->head("drawing", kA), 40U);
}

TEST(WalStore, AFatalErrorOfLmdbEndsTheStore) {
  WithFakeLmdb with(kNow);
  with.lmdb->broken_ = true;
  ASSERT_EQ(write(*with.store, make_append("drawing", kA, 1, 1)).result, WriteResult::ok);
  EXPECT_TRUE(soon([&] {
    try {
      with.store->read(read_of("drawing"));
      return false;
    } catch (const StoreError& error) {
      return std::string(error.what()) == "the disk is gone";
    }
  }));
  EXPECT_EQ(write(*with.store, make_append("drawing", kA, 2, 2)).result, WriteResult::fatal);
  EXPECT_THROW(with.store->find_op("drawing", "ann", 1), StoreError);
}

TEST(WalStore, AFailedFlushEndsTheStoreEvenIfTheNextWouldSucceed) {
  const FaultsEnd end;
  const TemporaryFolder folder;
  const auto store = open_wal_store(folder, kNever);
  faults.fdatasync_errno = EIO;
  const WriteOutcome failed = write(*store, make_append("drawing", kA, 1, 1));
  EXPECT_EQ(failed.result, WriteResult::fatal);
  EXPECT_THAT(failed.detail, testing::HasSubstr("journal.0"));
  faults.fdatasync_errno = 0;
  EXPECT_EQ(write(*store, make_append("drawing", kA, 1, 1)).result, WriteResult::fatal);
}

TEST(WalStore, AFullDiskRefusesAppendsUntilItHasRoom) {
  const FaultsEnd end;
  const TemporaryFolder folder;
  const auto store = open_wal_store(folder, kNever);
  faults.write_errno = ENOSPC;
  EXPECT_EQ(write(*store, make_append("drawing", kA, 1, 1)).result, WriteResult::full);
  faults.write_errno = 0;
  EXPECT_EQ(write(*store, make_append("drawing", kA, 1, 1)).result, WriteResult::ok);
  EXPECT_EQ(seqs_of(*store, "drawing", kA), up_to(1));
}

TEST(WalStore, OnlyTheStrokeOfADamagedWalEntryIsLost) {
  const TemporaryFolder folder;
  const TemporaryFolder crashed;
  {
    const auto store = open_wal_store(folder, kNever);
    ASSERT_EQ(store->put_meta({{kCompleteMark, "7"}}).result, WriteResult::ok);
    for (Seq seq = 1; seq <= 3; ++seq)
      ASSERT_EQ(write(*store, make_append("drawing", kA, seq, seq, "\"ink-" + std::to_string(seq) + "\"")).result,
                WriteResult::ok);
    copy_files(folder, crashed);
  }
  ASSERT_EQ(flip(crashed.path() + "/journal.0", "ink-2"), 1);
  {
    const auto store = open_wal_store(crashed, kNever);
    EXPECT_TRUE(store->wal_damaged());
    const ReadDone done = store->read(read_of("drawing"));
    EXPECT_EQ(done.strokes.size(), 1U);
    ASSERT_EQ(done.damaged.size(), 1U);
    EXPECT_EQ(done.damaged[0].seq, 2U);
    EXPECT_EQ(store->meta()[kCompleteMark], "lost_records");
    Repair repair;
    repair.strokes = {make_stroke("drawing", kA, 2, "\"ink-2\"")};
    ASSERT_EQ(store->repair(repair).result, WriteResult::ok) << "as a peer sends it again";
    EXPECT_EQ(seqs_of(*store, "drawing", kA), up_to(3));
    ASSERT_EQ(write(*store, make_append("drawing", kA, 4, 4)).result, WriteResult::ok);
  }
  EXPECT_FALSE(open_wal_store(crashed)->wal_damaged()) << "the damaged entry is gone";
}

TEST(WalStore, ADamagedEntryCostsAllItsStrokesAndNoOthers) {
  for (const bool is_last_entry : {false, true}) {
    const TemporaryFolder folder;
    const TemporaryFolder crashed;
    {
      const auto store = open_wal_store(folder, kNever);
      ASSERT_EQ(write(*store, make_append("drawing", kA, 1, 2)).result, WriteResult::ok);
      Append group = make_append("drawing", kA, 3, 9);
      group.items[2].stroke = make_stroke("drawing", kA, 5, "\"needle\"");
      ASSERT_EQ(write(*store, group).result, WriteResult::ok);
      if (!is_last_entry) {
        ASSERT_EQ(write(*store, make_append("drawing", kA, 10, 10)).result, WriteResult::ok);
      }
      copy_files(folder, crashed);
    }
    ASSERT_EQ(flip(crashed.path() + "/journal.0", "needle"), 1);
    const auto store = open_wal_store(crashed, kNever);
    const ReadDone done = store->read(read_of("drawing"));
    EXPECT_EQ(done.strokes.size(), 2U);
    EXPECT_EQ(done.damaged.size(), is_last_entry ? 0U : 7U);
    EXPECT_EQ(store->head("drawing", kA), is_last_entry ? 2U : 10U);
  }
}

TEST(WalStore, StrokesOfADamagedEntryComeIntoNoOtherChannel) {
  for (const Seq others : {0, 3, 9}) {
    const TemporaryFolder folder;
    const TemporaryFolder crashed;
    {
      const auto store = open_wal_store(folder, kNever);
      const auto write_strokes = [&](const Channel& channel, Seq last, const std::string& data) {
        Append group = make_append(channel, kA, 1, last, data);
        std::uint64_t running_hash = 0;
        for (Append::Item& item : group.items)
          item.running_hash = running_hash = next_running_hash(running_hash, *item.stroke);
        ASSERT_EQ(write(*store, group).result, WriteResult::ok);
      };
      if (others > 0) write_strokes("plan_b", others, "\"other\"");
      write_strokes("plan_c", 12, "\"ink\"");
      write_strokes("last", 1, "{}");
      copy_files(folder, crashed);
    }
    ASSERT_GE(flip(crashed.path() + "/journal.0", "plan_c", 5), 1);  // that makes it plan_b
    const auto store = open_wal_store(crashed, kNever);
    EXPECT_TRUE(store->wal_damaged());
    EXPECT_EQ(seqs_of(*store, "plan_b", kA), up_to(others));
    EXPECT_EQ(seqs_of(*store, "last", kA), up_to(1));
  }
}

TEST(WalStore, ADiskThatTakesNoWritesIsRefused) {
  const FaultsEnd end;
  const TemporaryFolder folder;
  ASSERT_EQ(write(*open_wal_store(folder), make_append("drawing", kA, 1, 5)).result, WriteResult::ok);
  faults.write_errno = EIO;
  EXPECT_THAT(refusal([&] { open_wal_store(folder); }), testing::HasSubstr("Input/output error"));
  faults.write_errno = 0;
  EXPECT_EQ(seqs_of(*open_wal_store(folder), "drawing", kA), up_to(5));
}

/// As after the restore of a backup: it has no log.
TEST(WalStore, AFullDiskWithoutALogServesReadsAndThenTakesStrokes) {
  const FaultsEnd end;
  const TemporaryFolder folder;
  ASSERT_EQ(write(*open_wal_store(folder), make_append("drawing", kA, 1, 5)).result, WriteResult::ok);
  for (const char* name : {"journal.0", "journal.1", "lock.mdb"})
    std::filesystem::remove(folder.path() + "/" + name);
  const TemporaryFolder restored;
  std::filesystem::copy_file(folder.file(), restored.file());
  faults.write_errno = ENOSPC;
  faults.fallocate_errno = ENOSPC;
  const auto store = open_wal_store(restored, kNever);
  EXPECT_EQ(seqs_of(*store, "drawing", kA), up_to(5));
  EXPECT_EQ(store->meta()[kCompleteMark], "copied");
  EXPECT_EQ(write(*store, make_append("drawing", kA, 6, 6)).result, WriteResult::full);
  faults.write_errno = 0;
  faults.fallocate_errno = 0;
  EXPECT_TRUE(soon([&] { return write(*store, make_append("drawing", kA, 6, 6)).result == WriteResult::ok; }));
  EXPECT_EQ(store->meta()[kCompleteMark], "copied");
}

TEST(WalStore, AnOlderLmdbFileBesideANewerWalMarksTheStoreAsIncomplete) {
  const TemporaryFolder folder;
  const TemporaryFolder restored;
  {
    const auto store = open_wal_store(folder, kNever);
    std::filesystem::copy_file(folder.file(), restored.file());
    ASSERT_EQ(write(*store, make_append("drawing", kA, 1, 3)).result, WriteResult::ok);
    ASSERT_EQ(store->repair({}).result, WriteResult::ok);
    ASSERT_EQ(write(*store, make_append("drawing", kA, 4, 4)).result, WriteResult::ok);
    for (const char* name : {"journal.0", "journal.1"})
      std::filesystem::copy_file(folder.path() + "/" + name, restored.path() + "/" + name);
    std::filesystem::remove(restored.path() + "/journal.0");
  }
  const auto store = open_wal_store(restored, kNever);
  EXPECT_TRUE(store->wal_damaged());
  EXPECT_THAT(seqs_of(*store, "drawing", kA), IsEmpty()) << "stroke 4 does not follow stroke 0";
  EXPECT_EQ(store->head("drawing", kA), 0U) << "peers send all of them again";
}

TEST(WalStore, AMissingGenerationMarksTheStoreAsIncomplete) {
  const TemporaryFolder folder;
  const TemporaryFolder restored;
  {
    const auto store = open_wal_store(folder, kNever);
    ASSERT_EQ(store->put_meta({{kCompleteMark, "7"}}).result, WriteResult::ok);
    std::filesystem::copy_file(folder.file(), restored.file());
    for (const char* channel : {"first", "second", "third"}) {
      ASSERT_EQ(write(*store, make_append(channel, kA, 1, 2)).result, WriteResult::ok);
      ASSERT_EQ(store->repair({}).result, WriteResult::ok) << "waits for a checkpoint";
    }
    for (const char* name : {"journal.0", "journal.1"})
      std::filesystem::copy_file(folder.path() + "/" + name, restored.path() + "/" + name);
  }
  const auto store = open_wal_store(restored, kNever);
  EXPECT_TRUE(store->wal_damaged()) << "the strokes of the first generation are lost";
  EXPECT_THAT(seqs_of(*store, "first", kA), IsEmpty());
  EXPECT_EQ(seqs_of(*store, "third", kA), up_to(2));
}

TEST(WalStore, TheFirstStrokeOfAnOpStaysTheFirstAfterACheckpoint) {
  const TemporaryFolder folder;
  const auto store = open_wal_store(folder, kNever);
  const StrokePtr late = with_op(make_stroke("drawing", kA, 1, "1"), "ann", 5);
  const StrokePtr first = with_op(make_stroke("drawing", kB, 1, "1"), "ann", 5);
  ASSERT_EQ(write(*store, append_of({first})).result, WriteResult::ok);
  ASSERT_EQ(write(*store, append_of({late})).result, WriteResult::ok);
  for (const bool in_lmdb : {false, true}) {
    const ReadDone done = store->read(read_of("drawing"));
    ASSERT_EQ(done.strokes.size(), 2U) << in_lmdb;
    EXPECT_TRUE(done.strokes[0]->duplicate) << in_lmdb;
    EXPECT_FALSE(done.strokes[1]->duplicate) << in_lmdb;
    EXPECT_EQ(store->find_op("drawing", "ann", 5)->origin, kB) << in_lmdb;
    ASSERT_EQ(store->repair({}).result, WriteResult::ok) << "waits for a checkpoint";
  }
}

TEST(WalStore, ReadersMissNothingDuringCheckpoints) {
  const TemporaryFolder folder;
  const auto store = open_wal_store(folder, kNow, 8 * kWalBlockBytes);
  std::atomic<Seq> written{0};
  std::atomic<bool> ended{false};
  std::thread writer([&] {
    for (Seq seq = 1; seq <= 400; ++seq) {
      if (write(*store, make_append("drawing", kA, seq, seq)).result != WriteResult::ok) break;
      written = seq;
    }
    ended = true;
  });
  Seq checked = 0;
  while (!ended || checked < written) {
    const Seq before = written;
    EXPECT_GE(seqs_of(*store, "drawing", kA).size(), before);
    EXPECT_TRUE(before == 0 || store->find_op("drawing", "client-of-ws1", before)) << before;
    EXPECT_GE(store->head("drawing", kA), before);
    Cursor after;
    after.set(kA, before / 2);
    const ReadDone page = store->read(read_of("drawing", after, 10));
    for (std::size_t i = 0; i < page.strokes.size(); ++i)
      ASSERT_EQ(page.strokes[i]->seq, before / 2 + 1 + i);
    EXPECT_TRUE(page.more || before / 2 + 10 >= before);
    const ReadDone since = store->read(read_since("drawing", 1'000'000 + before * 10, 1));
    EXPECT_TRUE(before == 0 || (since.after.at(kA) == before - 1 && since.strokes.at(0)->seq == before));
    checked = before;
  }
  writer.join();
  EXPECT_EQ(written, 400U);
  EXPECT_EQ(store->usage().strokes, 400U);
}

TEST(AuthorCache, AFullCacheForgetsTheLessRecentlyUsedHalf) {
  AuthorCache authors(4, 7);
  authors.insert("drawing", "ann", {1});
  authors.insert("drawing", "bob", {2});
  authors.insert("drawing", "cid", {3});
  ASSERT_NE(authors.find("drawing", "ann"), nullptr) << "now the most recent one";
  authors.insert("drawing", "dan", {4});
  EXPECT_EQ(authors.find("drawing", "bob"), nullptr);
  ASSERT_NE(authors.find("drawing", "ann"), nullptr);
  EXPECT_EQ(authors.find("drawing", "ann")->highest_op, 1U);
  ASSERT_NE(authors.find("drawing", "dan"), nullptr);
  EXPECT_EQ(authors.find("drawing", "dan")->highest_op, 4U);
  EXPECT_EQ(authors.find("drawin", "gann"), nullptr);
}

TEST(AuthorCache, OnlyIdleClientsAreForgotten) {
  AuthorCache authors(400, 7);
  authors.insert("drawing", "ann", {5});
  authors.insert("drawing", "bob", {6});
  for (int round = 0; round < 2; ++round) {
    const std::uint64_t version = authors.version();
    authors.forget_idle();
    EXPECT_NE(authors.version(), version);
    ASSERT_NE(authors.find("drawing", "ann"), nullptr);
  }
  EXPECT_EQ(authors.find("drawing", "ann")->highest_op, 5U);
  EXPECT_EQ(authors.find("drawing", "bob"), nullptr);
}

TEST(AuthorCache, AnEntryStaysInPlaceWhileTheVersionIsTheSame) {
  AuthorCache authors(400, 7);
  const CachedAuthor* const first = &authors.insert("drawing", "ann", {1});
  const std::uint64_t version = authors.version();
  for (Op op = 2; op <= 200; ++op)
    authors.insert("drawing", "client-" + std::to_string(op), {op});
  EXPECT_EQ(authors.version(), version);
  EXPECT_EQ(authors.find("drawing", "ann"), first);
  authors.insert("drawing", "bob", {1});
  EXPECT_NE(authors.version(), version);
}

/// The cache of clients begins a new half between the check of this group and its flush.
TEST(WalStore, OpsInAnyOrderAndOfManyClientsAreKnown) {
  WithFakeLmdb with(kNever);
  constexpr int half_of_cache = 16'384;
  for (int client = 0; client < half_of_cache - 25; ++client)
    with.store->highest_op("other", std::to_string(client));
  const auto client = [](Seq seq) { return "client-" + std::to_string(seq % 50); };
  const auto op = [](Seq seq) -> Op { return seq * 37 % 211; };
  Strokes strokes;
  for (Seq seq = 1; seq <= 200; ++seq)
    strokes.push_back(with_op(make_stroke("drawing", kA, seq), client(seq), op(seq)));
  EXPECT_THAT(write(*with.store, append_of(strokes)).duplicates, IsEmpty());
  for (Seq seq = 1; seq <= 200; ++seq) {
    EXPECT_FALSE(with.store->is_new_op("drawing", client(seq), op(seq))) << seq;
    EXPECT_EQ(with.store->find_op("drawing", client(seq), op(seq)).value_or(KnownOp()).seq, seq);
    EXPECT_TRUE(with.store->is_new_op("drawing", client(seq), 211)) << seq;
  }
}

TEST(WalStore, TheLoopsCallsReturnWhileAReadHangsWithTheMutex) {
  WithFakeLmdb with(kNever);
  ASSERT_EQ(write(*with.store, append_of({with_op(make_stroke("drawing", kA, 1), "ann", 1)})).result, WriteResult::ok);
  ASSERT_EQ(with.store->last_usage().strokes, 1U);
  with.lmdb->reads_hang_ = true;
  const unsigned look_ups = with.lmdb->op_look_ups_;
  std::thread reader([&] { with.store->highest_op("drawing", "bob"); });
  EXPECT_TRUE(soon([&] { return with.lmdb->op_look_ups_ > look_ups; }));
  EXPECT_FALSE(with.store->is_new_op("drawing", "ann", 2));
  EXPECT_EQ(with.store->last_usage().strokes, 1U);
  with.lmdb->reads_hang_ = false;
  reader.join();
  EXPECT_TRUE(with.store->is_new_op("drawing", "ann", 2));
}

TEST(WalStore, TestWritesAtAnyPlaceOfTheLogLeaveNothingForRecovery) {
  const TemporaryFolder folder;
  const TemporaryFolder crashed;
  // Until the segment is full to its last block.
  constexpr Seq strokes = 16;
  WalSettings settings{folder.path(), 16 * kWalBlockBytes, kNever};
  WalStore store(open_lmdb(folder), settings);
  for (Seq seq = 1; seq <= strokes; ++seq) {
    ASSERT_EQ(write(store, make_append("drawing", kA, seq, seq)).result, WriteResult::ok);
    ASSERT_EQ(store.test_write().result, WriteResult::ok);
  }
  store.check_files();
  copy_files(folder, crashed);
  settings.folder = crashed.path();
  WalStore recovered(open_lmdb(crashed), settings);
  EXPECT_FALSE(recovered.wal_damaged());
  EXPECT_EQ(seqs_of(recovered, "drawing", kA), up_to(strokes));
}

TEST(WalStore, ACompactionWaitsForACheckpointOnlyIfItsChannelHasNewStrokes) {
  WithFakeLmdb with(kNever);
  ASSERT_EQ(write(*with.store, make_append("drawing", kA, 1, 3)).result, WriteResult::ok);
  with.store->compact({1, "other", {}});
  EXPECT_EQ(with.lmdb->usage().strokes, 0U);
  with.store->compact({2, "drawing", {}});
  EXPECT_EQ(with.lmdb->usage().strokes, 3U);
}

TEST(WalStore, OnlyTheFirstOpOfAClientIsLookedUp) {
  WithFakeLmdb with(kNever);
  for (Seq seq = 1; seq <= 50; ++seq) {
    EXPECT_FALSE(with.store->find_op("drawing", "client-of-ws1", seq));
    ASSERT_EQ(write(*with.store, make_append("drawing", kA, seq, seq)).result, WriteResult::ok);
  }
  EXPECT_EQ(with.lmdb->op_look_ups_, 2U) << "one reads the pages, and one holds the mutex";
  EXPECT_TRUE(with.store->find_op("drawing", "client-of-ws1", 50));
}

TEST(WalStore, EveryKindOfWriteMakesItsOpsKnown) {
  const TemporaryFolder folder;
  const auto store = open_wal_store(folder, kNever, 4 * kWalBlockBytes);
  ASSERT_EQ(write(*store, make_append("drawing", kA, 1, 3)).result, WriteResult::ok);
  EXPECT_FALSE(store->find_op("drawing", "client-of-ws1", 4));
  ASSERT_EQ(write(*store, make_append("drawing", kA, 4, 7, std::string(3'000, '1'))).result, WriteResult::ok);
  EXPECT_TRUE(store->find_op("drawing", "client-of-ws1", 7)) << "a large group goes to LMDB directly";
  Repair repair;
  repair.strokes = {with_op(make_stroke("drawing", kA, 2), "client-of-ws1", 9)};
  ASSERT_EQ(store->repair(repair).result, WriteResult::ok);
  EXPECT_TRUE(store->find_op("drawing", "client-of-ws1", 9));
  EXPECT_FALSE(store->find_op("drawing", "client-of-ws1", 10));
}

TEST(WalStore, OpsAreKnownDuringCheckpoints) {
  constexpr Seq strokes = 400;
  const TemporaryFolder folder;
  const auto store = open_wal_store(folder, kNow, 8 * kWalBlockBytes);
  const auto client = [](Seq seq) { return "client-" + std::to_string(seq); };
  std::atomic<Seq> written{0};
  std::atomic<bool> ended{false};
  std::thread writer([&] {
    for (Seq seq = 1; seq <= strokes; ++seq) {
      if (write(*store, append_of({with_op(make_stroke("drawing", kA, seq), client(seq), 1)})).result !=
          WriteResult::ok)
        break;
      written = seq;
    }
    ended = true;
  });
  for (Seq checked = 0; !ended || checked < written;) {
    if (checked == written) {
      std::this_thread::sleep_for(std::chrono::microseconds(20));
      continue;
    }
    ++checked;
    EXPECT_TRUE(store->find_op("drawing", client(checked), 1)) << checked;
    EXPECT_FALSE(store->find_op("drawing", client(checked), 2)) << checked;
  }
  writer.join();
  EXPECT_EQ(written, strokes);
}

TEST(WalStore, ARestartWithBothSegmentsInUseLosesNothing) {
  const TemporaryFolder folder;
  const TemporaryFolder crashed;
  {
    WithFakeLmdb with(kNever, 8);
    with.lmdb->full_ = true;
    Seq seq = 0;
    while (write(*with.store, make_append("drawing", kA, seq + 1, seq + 1)).result == WriteResult::ok)
      ++seq;
    ASSERT_GT(seq, 8U) << "one segment is full, the other begun";
    for (const char* name : {"journal.0", "journal.1"})
      std::filesystem::copy_file(with.folder.path() + "/" + name, crashed.path() + "/" + name);
    ASSERT_EQ(open_lmdb(crashed)->put_meta({{"journal", with.lmdb->meta()["journal"]}}).result, WriteResult::ok);
    const auto store = open_wal_store(crashed, kNever, 8 * kWalBlockBytes);
    EXPECT_EQ(seqs_of(*store, "drawing", kA), up_to(seq));
    EXPECT_EQ(store->position(), seq);
    for (int more = 0; more < 40; ++more, ++seq)
      ASSERT_EQ(write(*store, make_append("drawing", kA, seq + 1, seq + 1)).result, WriteResult::ok);
    EXPECT_EQ(seqs_of(*store, "drawing", kA), up_to(seq));
    EXPECT_FALSE(store->wal_damaged());
  }
}

TEST(WalStoreDeathTest, AWrongSeqAborts) {
  testing::GTEST_FLAG(death_test_style) = "threadsafe";
  const TemporaryFolder folder;
  const auto store = open_wal_store(folder, kNever);
  ASSERT_EQ(write(*store, make_append("drawing", kA, 1, 2)).result, WriteResult::ok);
  EXPECT_DEATH(write(*store, make_append("drawing", kA, 4, 4)), "the head is 2");
  const Append third = make_append("drawing", kA, 3, 3);
  EXPECT_DEATH(store->append({&third, &third}), "the head is 3");
  ASSERT_EQ(store->repair({}).result, WriteResult::ok);
  EXPECT_DEATH(write(*store, make_append("drawing", kA, 2, 2)), "the head is 2");
}

}  // namespace
}  // namespace inkmesh::store::wal_store_test
