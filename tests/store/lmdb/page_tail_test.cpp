// Long runs of strokes fill their pages, and the records that are moved for that stay as they were.
#include <gtest/gtest.h>

#include <string>

#include "store/disk.h"

namespace inkmesh::store::page_tail_test {
namespace {

const Origin kA = "ws1~00000000";
const Origin kB = "ws2~00000000";

/// The bytes of a table's records, divided by those of its leaves.
double fill_of(const TemporaryFolder& folder, const char* name) {
  constexpr std::size_t node_bytes = 10;
  std::size_t bytes = 0;
  MDB_stat stat{};
  with_tables(folder, [&](MDB_txn* txn) {
    MDB_dbi table = 0;
    MDB_cursor* cursor = nullptr;
    ASSERT_EQ(mdb_dbi_open(txn, name, 0, &table), 0);
    ASSERT_EQ(mdb_stat(txn, table, &stat), 0);
    ASSERT_EQ(mdb_cursor_open(txn, table, &cursor), 0);
    for (MDB_val key{}, value{}; mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0;)
      bytes += node_bytes + key.mv_size + value.mv_size;
    mdb_cursor_close(cursor);
  });
  return static_cast<double>(bytes) / static_cast<double>(stat.ms_leaf_pages * stat.ms_psize);
}

TEST(PageTail, GrowingLogsFillTheirPages) {
  constexpr Seq run = 80;
  constexpr Seq last = 8 * run;
  constexpr int drawings = 20;
  const auto channel = [](int drawing) { return "drawing-" + std::to_string(drawing); };
  const TemporaryFolder folder;
  {
    const auto store = open_lmdb(folder);
    for (Seq first = 1; first < last; first += run) {
      Append all;
      for (int drawing = 0; drawing < drawings; ++drawing) {
        const Append one = make_append(channel(drawing), kA, first, first + run - 1, std::string(200, '1'));
        all.items.insert(all.items.end(), one.items.begin(), one.items.end());
      }
      ASSERT_EQ(write(*store, all).result, WriteResult::ok);
    }
    for (int drawing = 0; drawing < drawings; ++drawing) {
      EXPECT_EQ(store->read(read_of(channel(drawing))).strokes.size(), last);
      for (Op op = 1; op <= last; ++op)
        ASSERT_TRUE(store->find_op(channel(drawing), "client-of-ws1", op)) << drawing << " " << op;
    }
  }
  EXPECT_GT(fill_of(folder, "strokes"), 0.8);
  EXPECT_GT(fill_of(folder, "ops"), 0.8);
}

TEST(PageTail, DuplicatesInARunOfTwoClientsAreMarked) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  ASSERT_EQ(write(*store, append_of({with_op(make_stroke("drawing", kB, 1), "bob", 7)})).result, WriteResult::ok);
  Strokes strokes;
  for (Seq seq = 1; seq <= 80; ++seq)
    strokes.push_back(with_op(make_stroke("drawing", kA, seq), seq % 2 == 0 ? "ann" : "bob", seq == 60 ? 10 : seq));
  EXPECT_EQ(write(*store, append_of(strokes)).duplicates.size(), 2U);
  for (const StrokePtr& stroke : store->read(read_of("drawing")).strokes)
    EXPECT_EQ(stroke->duplicate, stroke->seq == 7 || stroke->seq == 60) << stroke->seq;
  EXPECT_EQ(store->find_op("drawing", "bob", 7)->origin, kB);
  EXPECT_EQ(store->find_op("drawing", "ann", 10)->seq, 10U);
}

TEST(PageTail, ARecordWithADamagedKeyReplacesNoOtherOne) {
  const TemporaryFolder folder;
  {
    Append all = make_append("plan_a", kA, 1, 1);
    all.items.push_back(make_append("plan_b", kA, 1, 1).items[0]);
    all.items.push_back(make_append("plan_c", kA, 1, 1, "1").items[0]);
    ASSERT_EQ(write(*open_lmdb(folder), all).result, WriteResult::ok);
  }
  const std::string key = std::string("plan_c") + '\0' + kA + std::string(8, '\0') + '\1';
  ASSERT_EQ(flip(folder.file(), key, 5), 1);  // that makes it plan_b
  const auto store = open_lmdb(folder);
  ASSERT_EQ(write(*store, make_append("plan_a", kA, 2, 40)).result, WriteResult::ok);
  EXPECT_EQ(store->usage().strokes, 42U);
}

}  // namespace
}  // namespace inkmesh::store::page_tail_test
