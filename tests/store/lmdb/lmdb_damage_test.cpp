// Damaged files of the LMDB store: what is served, what is repaired, and what an operator reads. Most strokes here are runs of their own;
// run_table_test.cpp damages longer runs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstring>
#include <filesystem>
#include <fstream>

#include "store/disk.h"
#include "store/lmdb/lmdb_env.h"
#include "store/stored_bytes.h"
#include "store/stroke_data.h"

namespace inkmesh::store::lmdb_damage_test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::IsEmpty;

const Origin kA = "ws1~00000000";
const Origin kB = "ws2~00000000";

TEST(LmdbStoreDamage, ADamagedStrokeIsReportedAndRepaired) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  std::vector<StrokePtr> strokes;
  for (Seq seq = 1; seq <= 9; ++seq) {
    strokes.push_back(
        make_stroke("drawing", kA, seq, "\"a-stroke-of-ink-" + std::to_string(seq) + noise(kOwnRunBytes, seq)));
  }
  const StrokePtr other = make_stroke("drawing", kB, 1, "\"other\"");
  strokes.push_back(other);
  ASSERT_EQ(write(*store, append_of(strokes)).result, WriteResult::ok);
  ASSERT_GE(flip(folder.file(), "a-stroke-of-ink-5"), 1);

  const ReadDone damaged = store->read(read_of("drawing"));
  ASSERT_EQ(damaged.strokes.size(), 5U) << "four before the damaged one, and the one of the other origin";
  EXPECT_EQ(damaged.strokes[3]->seq, 4U);
  EXPECT_EQ(damaged.strokes[4]->origin, kB);
  ASSERT_EQ(damaged.damaged.size(), 1U);
  EXPECT_EQ(damaged.damaged[0].origin, kA);
  EXPECT_EQ(damaged.damaged[0].seq, 5U);
  EXPECT_FALSE(damaged.more);

  Cursor past;
  past.set(kA, 5);
  EXPECT_EQ(store->read(read_of("drawing", past)).strokes.size(), 5U) << "the strokes after the damaged one";

  Repair repair;
  repair.strokes = {strokes[4]};
  ASSERT_EQ(store->repair(repair).result, WriteResult::ok);
  const ReadDone healed = store->read(read_of("drawing"));
  EXPECT_THAT(healed.damaged, IsEmpty());
  ASSERT_EQ(healed.strokes.size(), 10U);
  EXPECT_TRUE(same_content(*healed.strokes[4], *strokes[4]));
  EXPECT_FALSE(healed.strokes[4]->duplicate);
}

/// Strokes 1 to 9 of kA. The strokes 3 to 7 are one damaged gap.
struct DamagedGap {
  DamagedGap() {
    std::vector<StrokePtr> strokes;
    for (Seq seq = 1; seq <= 9; ++seq)
      strokes.push_back(
          with_op(make_stroke("drawing", kA, seq, noise(kOwnRunBytes, seq)), "a-client-of-note", 2 * seq));
    EXPECT_EQ(write(*store, append_of(strokes)).result, WriteResult::ok);
    const StrokePtr removal = removing(make_stroke("drawing", kB, 1), RangeSet({{kA, {{3, 7}}}}));
    EXPECT_EQ(write(*store, append_of({removal})).result, WriteResult::ok);
    EXPECT_TRUE(store->compact({1, "drawing", all}).done);
    damage_record(folder.file(), "strokes", "drawing", kA, 7);
  }
  void repair(Strokes strokes) const {
    Repair repair;
    repair.strokes = std::move(strokes);
    EXPECT_EQ(store->repair(repair).result, WriteResult::ok);
  }
  /// The first damaged number past the cursor.
  Seq damage(Seq after = 0) const {
    const ReadDone done = read(after);
    return done.damaged.empty() ? 0 : done.damaged.front().seq;
  }
  ReadDone read(Seq after = 0) const {
    Read read = read_of("drawing");
    read.only = kA;
    read.after.set(kA, after);
    return store->read(read);
  }

  const TemporaryFolder folder;
  const std::unique_ptr<DiskStore> store = open_lmdb(folder);
  const Cursor all = Cursor(Cursor::Map{{kA, 9}, {kB, 1}});
};

TEST(LmdbStoreDamage, ADamagedGapIsReportedAtTheFirstNumberThatIsWanted) {
  const DamagedGap damaged;
  EXPECT_EQ(damaged.read().strokes.size(), 2U);
  EXPECT_EQ(damaged.damage(0), 3U);
  EXPECT_EQ(damaged.damage(4), 5U);
  EXPECT_EQ(damaged.damage(7), 0U);
  const Compacted answer = damaged.store->compact({2, "drawing", damaged.all});
  EXPECT_FALSE(answer.done);
  ASSERT_FALSE(answer.damaged.empty());
  EXPECT_EQ(answer.damaged.front().seq, 3U);
}

TEST(LmdbStoreDamage, ALargerGapRepairsADamagedOne) {
  const DamagedGap damaged;
  damaged.repair({make_gap("drawing", kA, 2, 8)});
  const ReadDone done = damaged.read();
  EXPECT_THAT(done.damaged, IsEmpty());
  ASSERT_EQ(done.strokes.size(), 3U);
  EXPECT_TRUE(same_content(*done.strokes[1], *make_gap("drawing", kA, 2, 8)));
}

/// The peer has not deleted the strokes yet.
TEST(LmdbStoreDamage, StrokesRepairADamagedGap) {
  const DamagedGap damaged;
  for (Seq seq = 3; seq <= 7; ++seq) {
    ASSERT_EQ(damaged.damage(), seq);
    damaged.repair({make_stroke("drawing", kA, seq)});
  }
  EXPECT_EQ(damaged.damage(), 0U);
  EXPECT_EQ(damaged.read().strokes.size(), 9U);
  EXPECT_TRUE(damaged.store->compact({2, "drawing", damaged.all}).done);
  EXPECT_EQ(damaged.read().strokes.size(), 5U) << "they are deleted again";
}

/// Two readers met the damaged gap, at 3 and at 5. The answers come in either order.
TEST(LmdbStoreDamage, TwoRepairsOfOneGapComeInAnyOrder) {
  for (const bool from_the_middle_first : {false, true}) {
    const DamagedGap damaged;
    Strokes answers = {make_gap("drawing", kA, 3, 7), make_gap("drawing", kA, 5, 7)};
    if (from_the_middle_first) std::swap(answers[0], answers[1]);
    for (const StrokePtr& answer : answers)
      damaged.repair({answer});
    EXPECT_EQ(damaged.damage(), 0U);
    EXPECT_EQ(damaged.read().strokes.size(), 5U);
  }
}

TEST(LmdbStoreDamage, DamageThatARepairDoesNotEndIsAnError) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  const StrokePtr stroke = make_stroke("drawing", kA, 1, "\"a-stroke-of-ink\"");
  ASSERT_EQ(write(*store, append_of({stroke})).result, WriteResult::ok);
  ASSERT_GE(flip(folder.file(), "a-stroke-of-ink"), 1);
  ASSERT_EQ(store->read(read_of("drawing")).damaged.size(), 1U);
  Repair repair;
  repair.strokes = {stroke};
  ASSERT_EQ(store->repair(repair).result, WriteResult::ok);
  ASSERT_THAT(store->read(read_of("drawing")).damaged, IsEmpty());
  ASSERT_GE(flip(folder.file(), "a-stroke-of-ink"), 1);
  EXPECT_THAT(refusal([&] { store->read(read_of("drawing")); }),
              AllOf(HasSubstr("the table strokes is damaged"), HasSubstr("Keep the folder")));
}

TEST(LmdbStoreDamage, DamageOfALongStrokeIsDetectedAfterARestart) {
  const TemporaryFolder folder;
  {
    const auto store = open_lmdb(folder);
    ASSERT_EQ(write(*store, append_of({make_stroke("drawing", kA, 1, noise(50'000, 1) + "needle")})).result,
              WriteResult::ok);
  }
  ASSERT_GE(flip(folder.file(), "needle"), 1);
  const auto store = open_lmdb(folder);
  const ReadDone done = store->read(read_of("drawing"));
  EXPECT_THAT(done.strokes, IsEmpty());
  ASSERT_EQ(done.damaged.size(), 1U);
  EXPECT_EQ(done.damaged[0].seq, 1U);
}

TEST(LmdbStoreDamage, AMissingStrokeIsReportedAsDamaged) {
  const TemporaryFolder folder;
  {
    const auto store = open_lmdb(folder);
    ASSERT_EQ(write(*store, make_noise("drawing", kA, 1, 5, kOwnRunBytes)).result, WriteResult::ok);
  }
  with_tables(folder, [](MDB_txn* txn) {
    MDB_dbi dbi = 0;
    ASSERT_EQ(mdb_dbi_open(txn, "strokes", 0, &dbi), 0);
    for (const char seq : {'\x03', '\x05'}) {
      std::string key = "drawing" + std::string(1, '\0') + kA + std::string(8, '\0') + seq;
      MDB_val k{key.size(), key.data()};
      ASSERT_EQ(mdb_del(txn, dbi, &k, nullptr), 0);
    }
  });
  const auto store = open_lmdb(folder);
  Cursor after;
  for (const auto& [begin, damage] : {std::pair<Seq, Seq>{0, 3}, {2, 3}, {3, 5}, {4, 5}}) {
    after.set(kA, begin);
    const ReadDone done = store->read(read_of("drawing", after));
    EXPECT_EQ(done.strokes.size(), damage - begin - 1);
    ASSERT_EQ(done.damaged.size(), damage == 3 ? 2U : 1U) << "all are reported, so that they are repaired together";
    EXPECT_EQ(done.damaged.front().seq, damage);
    EXPECT_EQ(done.damaged.back().seq, 5U);
  }
}

TEST(LmdbStoreDamage, AReadSinceATimeMissesNoStrokeAmongDamagedOnes) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  std::vector<StrokePtr> strokes;
  for (Seq seq = 1; seq <= 64; ++seq) {
    strokes.push_back(make_stroke("drawing", kA, seq, "\"ink " + std::to_string(seq) + "!" + noise(kOwnRunBytes, seq)));
  }
  ASSERT_EQ(write(*store, append_of(strokes)).result, WriteResult::ok);
  for (const int seq : {16, 32, 33, 48})
    ASSERT_GE(flip(folder.file(), "\"ink " + std::to_string(seq) + "!"), 1);
  for (Seq seq = 1; seq <= 64; ++seq) {
    EXPECT_LE(store->read(read_since("drawing", strokes[seq - 1]->ts)).after.at(kA), seq - 1);
  }
}

TEST(LmdbStoreDamage, ADamagedOpIsUnknownAndReplacedByTheNextAppend) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  const StrokePtr stroke = with_op(make_stroke("drawing", kA, 1), "a-client-of-note", 5);
  ASSERT_EQ(write(*store, append_of({stroke})).result, WriteResult::ok);
  ASSERT_TRUE(store->find_op("drawing", "a-client-of-note", 5));
  damage_record(folder.file(), "ops", "drawing", "a-client-of-note", 5);
  EXPECT_FALSE(store->find_op("drawing", "a-client-of-note", 5));
  ASSERT_EQ(write(*store, append_of({with_op(make_stroke("drawing", kA, 2), "a-client-of-note", 5)})).result,
            WriteResult::ok);
  const auto known = store->find_op("drawing", "a-client-of-note", 5);
  ASSERT_TRUE(known);
  EXPECT_EQ(known->seq, 2U);
}

TEST(LmdbStoreDamage, ADamagedHeadIsMadeAgainFromItsStrokes) {
  const Append append = make_append("drawing", kA, 1, 3);
  std::string running_hash(8, '\0');
  std::memcpy(running_hash.data(), &append.items[2].running_hash, 8);
  for (const char* found_by : {"a read", "a writer", "a start"}) {
    const TemporaryFolder folder;
    auto store = open_lmdb(folder);
    ASSERT_EQ(write(*store, append).result, WriteResult::ok);
    ASSERT_GE(flip(folder.file(), running_hash), 1);
    if (found_by == std::string("a read")) {
      EXPECT_EQ(store->read(read_of("drawing")).strokes.size(), 3U);
    } else if (found_by == std::string("a start")) {
      store.reset();
      store = open_lmdb(folder);
    }
    EXPECT_EQ(write(*store, make_append("drawing", kA, 4, 4, "{}", append.items[2].running_hash)).result,
              WriteResult::ok);
    ASSERT_EQ(store->heads().size(), 1U) << found_by;
    EXPECT_EQ(store->heads()[0].seq, 4U);
    EXPECT_EQ(store->read(read_of("drawing")).strokes.size(), 4U);
  }
}

/// The running hash does not follow from the strokes then.
TEST(LmdbStoreDamage, ADamagedHeadAboveADamagedStrokeHasItsHashOrNone) {
  const Append append = make_noise("drawing", kA, 1, 9, kOwnRunBytes);
  std::string of_last(16, '\0');
  std::memcpy(of_last.data(), &append.items[8].running_hash, 8);
  std::memcpy(of_last.data() + 8, &append.items[8].stroke->ts, 8);
  for (const std::size_t damaged_byte : {std::size_t{9}, std::size_t{3}}) {
    const TemporaryFolder folder;
    ASSERT_EQ(write(*open_lmdb(folder), append).result, WriteResult::ok);
    ASSERT_GE(flip(folder.file(), of_last, damaged_byte), 1);
    damage_record(folder.file(), "strokes", "drawing", kA, 5);
    const auto store = open_lmdb(folder);
    ASSERT_EQ(store->heads().size(), 1U);
    EXPECT_EQ(store->heads()[0].seq, 9U);
    EXPECT_EQ(store->heads()[0].running_hash, damaged_byte == 9 ? append.items[8].running_hash : UINT64_MAX);
    EXPECT_EQ(store->read(read_of("drawing")).damaged.at(0).seq, 5U);
  }
}

std::uint64_t bytes_of_last_commit(const TemporaryFolder& folder) {
  std::uint64_t bytes = 0;
  with_tables(folder, [&](MDB_txn* txn) {
    MDB_envinfo info{};
    MDB_stat stat{};
    ASSERT_EQ(mdb_env_info(mdb_txn_env(txn), &info), 0);
    ASSERT_EQ(mdb_env_stat(mdb_txn_env(txn), &stat), 0);
    bytes = (info.me_last_pgno + 1) * stat.ms_psize;
  });
  return bytes;
}

TEST(LmdbStoreDamage, ATruncatedFileIsRefusedWithItsSizesAndARemedy) {
  const TemporaryFolder folder;
  ASSERT_EQ(write(*open_lmdb(folder), make_noise("drawing", kA, 1, 200, 1'000)).result, WriteResult::ok);
  const std::uint64_t needed = bytes_of_last_commit(folder);
  ASSERT_GT(needed, 200'000U);
  std::filesystem::resize_file(folder.file(), needed);
  EXPECT_EQ(open_lmdb(folder)->read(read_of("drawing")).strokes.size(), 200U) << "reserved pages may be missing";
  for (const std::uint64_t size :
       {needed - 1, needed / 2, std::uint64_t{8'192}, std::uint64_t{4'096}, std::uint64_t{7}}) {
    std::filesystem::resize_file(folder.file(), size);
    const std::string logged = refusal([&] { open_lmdb(folder); });
    EXPECT_THAT(logged, AllOf(HasSubstr(folder.path()), HasSubstr("Keep the folder"))) << size;
    if (size < 8'192) continue;
    EXPECT_THAT(logged, AllOf(HasSubstr("cut short: it has " + std::to_string(size) + " bytes"),
                              HasSubstr(std::to_string(needed / 4'096) + " pages of 4096 bytes")));
  }
}

TEST(LmdbStoreDamage, AFileWithDamagedCommitNumbersIsRefused) {
  const TemporaryFolder folder;
  for (int starts = 0; starts < 3; ++starts)
    ASSERT_EQ(write(*open_lmdb(folder), make_append("drawing", kA, 1 + starts, 1 + starts)).result, WriteResult::ok);
  EXPECT_EQ(open_lmdb(folder)->heads().size(), 1U);
  const std::string whole = file_bytes(folder.file());
  for (const std::size_t page : {0U, 4'096U}) {
    std::string bytes = whole;
    bytes[page + 150] = '\x01';
    std::ofstream(folder.file(), std::ios::binary) << bytes;
    EXPECT_THAT(refusal([&] { open_lmdb(folder); }), AllOf(HasSubstr("numbered"), HasSubstr("Keep the folder")));
  }
}

TEST(LmdbStoreDamage, MissingHeadsAreAnError) {
  const TemporaryFolder folder;
  ASSERT_EQ(write(*open_lmdb(folder), make_append("drawing", kA, 1, 3)).result, WriteResult::ok);
  // The next start reads all heads, to make the index anew.
  with_tables(folder, [](MDB_txn* txn) {
    MDB_dbi index = 0;
    ASSERT_EQ(mdb_dbi_open(txn, "index", 0, &index), 0);
    ASSERT_EQ(mdb_drop(txn, index, 1), 0);
  });
  // The root table describes the table: four page counts of 8 bytes, then its number of entries.
  const std::string name = "heads";
  const std::string bytes = file_bytes(folder.file());
  int hurt = 0;
  for (std::size_t at = bytes.find(name); at != std::string::npos; at = bytes.find(name, at + 1)) {
    hurt += flip(folder.file(), bytes.substr(at, name.size() + 40), name.size() + 32);
  }
  ASSERT_GE(hurt, 1);
  EXPECT_THAT(refusal([&] { open_lmdb(folder)->heads(); }),
              AllOf(HasSubstr("the table heads is damaged"), HasSubstr("Keep the folder")));
}

TEST(LmdbStoreDamageDeathTest, ACrashOnATruncatedFileLogsTheRemedy) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  ASSERT_EQ(write(*store, make_noise("drawing", kA, 1, 200, 1'000)).result, WriteResult::ok);
  const auto read_what_is_gone = [&] {
    std::filesystem::resize_file(folder.file(), 8'192);
    store->read(read_of("drawing"));
  };
  EXPECT_DEATH(read_what_is_gone(), "reading data.mdb failed .SIGBUS.*Keep the folder");
}

}  // namespace
}  // namespace inkmesh::store::lmdb_damage_test
