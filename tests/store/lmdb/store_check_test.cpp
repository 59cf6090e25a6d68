// The check of everything that is stored: damage in each kind of place is found, and mended or reported.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstring>
#include <filesystem>
#include <fstream>

#include "store/disk.h"
#include "store/file_repair.h"
#include "store/lmdb/lmdb_env.h"
#include "store/loop_disk.h"
#include "store/stored_bytes.h"
#include "store/stroke_data.h"

namespace inkmesh::store::store_check_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

const Origin kA = "ws1~00000000";
const Origin kB = "ws2~00000000";

struct Pass {
  std::uint64_t bytes = 0;
  std::uint64_t damaged = 0;
  std::vector<std::string> missing;  ///< "channel origin seq"
};

Pass check_all(DiskStore& store) {
  Pass pass;
  std::string from;
  do {
    const auto part = store.check_part(from);
    if (!part) throw std::runtime_error("the store has no check");
    pass.bytes += part->bytes;
    pass.damaged += part->damaged;
    for (const DamageFound& found : part->missing) {
      for (const ReadDone::Damaged& record : found.damaged)
        pass.missing.push_back(found.channel + " " + record.origin + " " + std::to_string(record.seq));
    }
    from = part->next;
  } while (!from.empty());
  return pass;
}

std::string data_of(Seq seq) {
  // Every tenth is so long that it gets pages of its own. The nine between them are one compressed run.
  return seq % 10 == 0 ? "ink-" + std::to_string(seq) + "!" + noise(9'000, seq) : pen_data(100, seq);
}

std::string bytes_of(std::uint64_t number) {
  std::string bytes(sizeof number, '\0');
  std::memcpy(bytes.data(), &number, sizeof number);
  return bytes;
}

/// 300 strokes of two origins in each of three channels.
void fill(DiskStore& store) {
  for (const char* channel : {"drawing", "other", "third"}) {
    for (const Origin& origin : {kA, kB}) {
      ASSERT_EQ(write(store, append_with(channel, origin, 1, 300, data_of)).result, WriteResult::ok);
    }
  }
}

void repair(DiskStore& store, const Channel& channel, const Origin& origin, std::vector<Seq> seqs) {
  Repair repair;
  for (const Seq seq : seqs)
    repair.strokes.push_back(make_stroke(channel, origin, seq, data_of(seq)));
  ASSERT_EQ(store.repair(repair).result, WriteResult::ok);
}

class StoreCheckTest : public testing::Test {
 protected:
  void SetUp() override {
    fill(*store_);
  }
  void expect_whole() {
    const Pass pass = check_all(*store_);
    EXPECT_EQ(pass.damaged, 0U);
    EXPECT_THAT(pass.missing, IsEmpty());
    for (const char* channel : {"drawing", "other", "third"}) {
      const ReadDone done = store_->read(read_of(channel));
      EXPECT_EQ(done.strokes.size(), 600U);
      EXPECT_THAT(done.damaged, IsEmpty());
    }
  }

  OpenedStore open_rewritten() const {
    return open_repaired_store({folder_.path(), 64 * kMiB}, [](const RewriteProgress&) { return true; });
  }

  const TemporaryFolder folder_;
  std::unique_ptr<DiskStore> store_ = open_lmdb(folder_);
};

TEST_F(StoreCheckTest, AnIntactStoreIsReadWhole) {
  const Pass pass = check_all(*store_);
  EXPECT_EQ(pass.damaged, 0U);
  EXPECT_THAT(pass.missing, IsEmpty());
  EXPECT_GT(pass.bytes, store_->usage().used_bytes * 8 / 10);
}

TEST_F(StoreCheckTest, DamagedStrokesAreReportedAndServedAfterTheirRepair) {
  ASSERT_EQ(flip(folder_.file(), "ink-290!"), 6);
  for (const Seq seq : {Seq{7}, Seq{10}})
    damage_record(folder_.file(), "strokes", "drawing", kA, seq);
  const Pass pass = check_all(*store_);
  EXPECT_EQ(pass.damaged, 8U);
  EXPECT_EQ(pass.missing.size(), 16U);
  repair(*store_, "drawing", kA, {1, 2, 3, 4, 5, 6, 7, 8, 9, 10});
  EXPECT_THAT(pass.missing, testing::Contains("drawing ws1~00000000 7"));
  EXPECT_THAT(pass.missing, testing::Contains("third ws2~00000000 290"));
  for (const char* channel : {"drawing", "other", "third"}) {
    for (const Origin& origin : {kA, kB})
      repair(*store_, channel, origin, {290});
  }
  expect_whole();
}

TEST_F(StoreCheckTest, MissingStrokesAreReported) {
  store_.reset();
  with_tables(folder_, [](MDB_txn* txn) {
    MDB_dbi dbi = 0;
    ASSERT_EQ(mdb_dbi_open(txn, "strokes", 0, &dbi), 0);
    for (const Seq seq : {Seq{9}, Seq{50}, Seq{299}, Seq{300}}) {
      const Key key = Key::of_stroke("drawing", kA, seq);
      MDB_val k = to_val(key.bytes());
      ASSERT_EQ(mdb_del(txn, dbi, &k, nullptr), 0);
    }
  });
  store_ = open_lmdb(folder_);
  EXPECT_THAT(check_all(*store_).missing,
              testing::IsSupersetOf({"drawing ws1~00000000 1", "drawing ws1~00000000 50", "drawing ws1~00000000 299",
                                     "drawing ws1~00000000 300"}));
  repair(*store_, "drawing", kA, {1, 2, 3, 4, 5, 6, 7, 8, 9, 50, 291, 292, 293, 294, 295, 296, 297, 298, 299, 300});
  expect_whole();
}

TEST_F(StoreCheckTest, ADamagedHeadIsMadeAgainFromTheStrokes) {
  const auto before = store_->heads();
  ASSERT_EQ(before.size(), 6U);
  ASSERT_GE(flip(folder_.file(), bytes_of(before[2].running_hash)), 1);
  EXPECT_GE(check_all(*store_).damaged, 1U);
  const auto after = store_->heads();
  ASSERT_EQ(after.size(), 6U);
  EXPECT_EQ(after[2].seq, before[2].seq);
  EXPECT_EQ(after[2].running_hash, before[2].running_hash);
  EXPECT_EQ(after[2].ts, before[2].ts);
  expect_whole();
}

TEST_F(StoreCheckTest, ADamagedOpIsMadeAgainFromItsStroke) {
  damage_record(folder_.file(), "ops", "drawing", "client-of-ws1", 77);
  ASSERT_FALSE(store_->find_op("drawing", "client-of-ws1", 77));
  EXPECT_GE(check_all(*store_).damaged, 1U);
  const auto known = store_->find_op("drawing", "client-of-ws1", 77);
  ASSERT_TRUE(known);
  EXPECT_EQ(known->seq, 77U);
  expect_whole();
}

/// LMDB does not find the strokes around it.
TEST_F(StoreCheckTest, ADamagedKeyCostsOneStroke) {
  const Key key = Key::of_stroke("drawing", kA, 120);
  ASSERT_GE(flip(folder_.file(), std::string(key.bytes()), key.bytes().size() - 3), 1);
  EXPECT_THAT(refusal([&] { check_all(*store_); }), HasSubstr("Keep the folder"));
  store_.reset();
  {
    const OpenedStore opened = open_rewritten();
    EXPECT_TRUE(opened.is_repaired);
    EXPECT_THAT(check_all(*opened.store).missing, ElementsAre("drawing ws1~00000000 120"));
  }
  store_ = open_lmdb(folder_);
  repair(*store_, "drawing", kA, {120});
  expect_whole();
}

/// The first page that has the text, or a page above it.
std::string page_with(const TemporaryFolder& folder, const std::string& text, std::uint64_t& at) {
  const std::string bytes = file_bytes(folder.file());
  at = bytes.find(text) / 4'096 * 4'096;
  return bytes.substr(at, 4'096);
}

void overwrite(const std::string& path, std::uint64_t at, const std::string& bytes) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  file.seekp(static_cast<std::streamoff>(at));
  file << bytes;
  ASSERT_TRUE(file.good());
}

TEST_F(StoreCheckTest, ALostPageEndsTheProcessAndTheNextStartRepairsTheStore) {
  std::uint64_t at = 0;
  page_with(folder_, record_with(folder_.file(), "strokes", "drawing", kA, 123).value, at);
  overwrite(folder_.file(), at, std::string(4'096, '\xff'));
  EXPECT_THAT(refusal([&] { check_all(*store_); }), HasSubstr("Keep the folder"));
  EXPECT_TRUE(is_marked_damaged(folder_.path()));
  store_.reset();
  const OpenedStore opened = open_rewritten();
  EXPECT_TRUE(opened.is_repaired);
  EXPECT_FALSE(is_marked_damaged(folder_.path()));
  EXPECT_EQ(opened.store->meta()[kCompleteMark], "lost_records");
  EXPECT_EQ(opened.store->heads().size(), 6U);
  std::size_t missing = 0;
  for (const std::string& place : check_all(*opened.store).missing) {
    const auto channel_end = place.find(' ');
    const auto origin_end = place.rfind(' ');
    repair(*opened.store, place.substr(0, channel_end), place.substr(channel_end + 1, origin_end - channel_end - 1),
           {std::stoull(place.substr(origin_end + 1))});
    ++missing;
  }
  EXPECT_GT(missing, 0U);
  EXPECT_LT(missing, 100U) << "only those of the page";
  EXPECT_THAT(check_all(*opened.store).missing, IsEmpty());
  EXPECT_EQ(opened.store->read(read_of("drawing")).strokes.size(), 600U);
}

// ---- damage below the page cache ------------------------------------------------------------------------------------

class DamageOnDisk : public testing::Test {
 protected:
  void SetUp() override {
    disk_ = LoopDisk::make();
    if (disk_ == nullptr) GTEST_SKIP() << "this user may not mount a disk in a file";
    open();
    fill(*store_);
    ASSERT_EQ(check_all(*store_).damaged, 0U);
  }
  void open() {
    store_ = open_store({disk_->path() + "/ws1", 16 * kMiB});
  }
  std::string stored(const std::string& table, const std::string& name, std::uint64_t number) const {
    return record_with(disk_->path() + "/ws1/data.mdb", table, "drawing", name, number).value;
  }
  /// The process still has the right bytes in memory. The check writes them to the disk again.
  void expect_mended() {
    const Pass pass = check_all(*store_);
    EXPECT_GE(pass.damaged, 1U);
    EXPECT_THAT(pass.missing, IsEmpty());
    EXPECT_EQ(check_all(*store_).damaged, 0U);
    store_.reset();
    ASSERT_TRUE(disk_->mount_again());
    open();
    EXPECT_EQ(check_all(*store_).damaged, 0U);
    for (const char* channel : {"drawing", "other", "third"})
      EXPECT_EQ(store_->read(read_of(channel)).strokes.size(), 600U);
    EXPECT_EQ(store_->heads().size(), 6U);
    EXPECT_TRUE(store_->find_op("drawing", "client-of-ws1", 77));
  }

  std::unique_ptr<LoopDisk> disk_;
  std::unique_ptr<WalStore> store_;
};

TEST_F(DamageOnDisk, OfStrokesIsMended) {
  ASSERT_GE(disk_->flip(stored("strokes", kA, 7), 100), 1);
  ASSERT_GE(disk_->flip("ink-290!"), 6);
  expect_mended();
}

TEST_F(DamageOnDisk, OfHeadsIsMended) {
  ASSERT_GE(disk_->flip(bytes_of(store_->heads()[2].running_hash)), 1);
  expect_mended();
}

TEST_F(DamageOnDisk, OfOpsIsMended) {
  ASSERT_GE(disk_->flip(stored("ops", "client-of-ws1", 77)), 1);
  expect_mended();
}

/// The pages above the leaves have keys without values.
TEST_F(DamageOnDisk, OfBranchPagesIsMended) {
  const std::string bytes = file_bytes(disk_->path() + "/ws1/data.mdb");
  int flipped = 0;
  for (std::size_t at = 8'192; at < bytes.size(); at += 4'096) {
    const bool is_branch =
        bytes[at + 10] == 1 && bytes[at + 11] == 0 && bytes.compare(at, 8, bytes_of(at / 4'096)) == 0;
    if (is_branch) flipped += disk_->flip(bytes.substr(at, 64), 20);
  }
  ASSERT_GE(flipped, 1);
  expect_mended();
}

TEST_F(DamageOnDisk, OfTheFirstPagesIsMended) {
  ASSERT_GE(disk_->flip(std::string("\xDE\xC0\xEF\xBE\x01\0\0\0", 8), 4), 2);
  expect_mended();
}

TEST_F(DamageOnDisk, OfTheWriteAheadLogIsMended) {
  // The stroke must stay in the log, however long the search on the disk takes.
  WalSettings wal;
  wal.folder = disk_->path() + "/ws1";
  wal.segment_bytes = std::filesystem::file_size(wal.folder + "/journal.0");
  wal.checkpoint_after = std::chrono::hours(1);
  store_.reset();
  store_ = std::make_unique<WalStore>(open_lmdb_store({wal.folder, 16 * kMiB}), wal);
  const StrokePtr stroke = make_stroke("drawing", kA, 301, "\"fresh-ink\"");
  ASSERT_EQ(write(*store_, append_of({stroke})).result, WriteResult::ok);
  ASSERT_GE(disk_->flip("fresh-ink"), 1);
  EXPECT_EQ(check_all(*store_).damaged, 1U);
  // The stroke is in the tables now. A crash does not need the log.
  const TemporaryFolder crashed;
  std::filesystem::copy(disk_->path() + "/ws1", crashed.path(),
                        std::filesystem::copy_options::recursive | std::filesystem::copy_options::overwrite_existing);
  const auto store = open_store({crashed.path(), 16 * kMiB});
  EXPECT_FALSE(store->wal_damaged());
  EXPECT_EQ(store->read(read_of("drawing")).strokes.size(), 601U);
}

}  // namespace
}  // namespace inkmesh::store::store_check_test
