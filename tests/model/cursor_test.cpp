#include "inkmesh/cursor.h"

#include <gtest/gtest.h>

namespace inkmesh::cursor_test {
namespace {

const Origin kA = "ws1~5k2m9x1q";
const Origin kB = "ws2~h80c3jzt";

TEST(Cursor, AMissingOriginIsZeroAndZeroIsNotStored) {
  Cursor cursor(Cursor::Map{{kA, 3}, {kB, 0}});
  EXPECT_EQ(cursor.size(), 1U);
  EXPECT_EQ(cursor.at(kB), 0U);
  cursor.set(kA, 0);
  EXPECT_TRUE(cursor.empty());
}

TEST(Cursor, ALabelIsItsLastEntryAndHasTheFormOfAnOrigin) {
  const Cursor cursor(Cursor::Map{{"00ab12cd~identity", 0}, {kA, 3}});
  EXPECT_EQ(cursor.label(), 0xab12cdU);
  EXPECT_EQ(cursor.size(), 1U);
  std::string text;
  cursor.write_entries([&text](const std::string& key, Seq seq) {
    EXPECT_TRUE(valid_origin(key));
    text += key + ":" + std::to_string(seq) + " ";
  });
  EXPECT_EQ(text, kA + ":3 00ab12cd~identity:0 ");
  for (const char* key : {"ab12cd~identity", "00ab12cx~identity", "00ab12cd~5k2m9x1q", ""})
    EXPECT_EQ(label_in(key), 0U) << key;
}

TEST(Cursor, TheLabelsOfTwoChannelsFitNeither) {
  const Cursor a(Cursor::Map{{"0000000a~identity", 0}});
  Cursor both(Cursor::Map{{"0000000b~identity", 0}});
  both.merge(Cursor());
  EXPECT_EQ(both.label(), 0xbU);
  both.merge(a);
  for (const CursorLabel label : {0U, 0xaU, 0xbU})
    EXPECT_NE(both.label(), label);
  EXPECT_EQ(Cursor(Cursor::Map{{"0000000a~identity", 0}, {"0000000b~identity", 0}}).label(), both.label());
}

TEST(Cursor, RaiseNeverGoesBack) {
  Cursor cursor;
  cursor.raise(kA, 5);
  cursor.raise(kA, 2);
  EXPECT_EQ(cursor.at(kA), 5U);
}

TEST(Cursor, MergeTakesTheHigherNumberOfEachOrigin) {
  const Cursor a(Cursor::Map{{kA, 5}});
  const Cursor b(Cursor::Map{{kA, 3}, {kB, 7}});
  Cursor ab = a;
  ab.merge(b);
  Cursor ba = b;
  ba.merge(a);
  EXPECT_EQ(ab, ba);
  EXPECT_EQ(ab, Cursor(Cursor::Map{{kA, 5}, {kB, 7}}));
  EXPECT_TRUE(ab.covers(a));
  EXPECT_TRUE(ab.covers(b));
  EXPECT_FALSE(a.covers(b));
  EXPECT_FALSE(b.covers(a));
  EXPECT_TRUE(a.covers(Cursor{}));
}

TEST(Cursor, TakesOriginsInAnyOrderAndTheLastEntryOfEach) {
  const Cursor cursor(Cursor::Map{{kB, 1}, {kA, 2}, {kB, 7}, {"x~00000000", 3}, {"x~00000000", 0}});
  EXPECT_EQ(cursor.seqs(), (Cursor::Map{{kA, 2}, {kB, 7}}));
}

TEST(Cursor, KeepsOriginsSorted) {
  Cursor cursor;
  cursor.set(kB, 2);
  cursor.raise(kA, 1);
  cursor.raise("a~00000000", 0);
  EXPECT_EQ(cursor.seqs(), (Cursor::Map{{kA, 1}, {kB, 2}}));
  cursor.merge(Cursor(Cursor::Map{{"a~00000000", 4}, {kB, 1}, {"x~00000000", 3}}));
  EXPECT_EQ(cursor.seqs(), (Cursor::Map{{"a~00000000", 4}, {kA, 1}, {kB, 2}, {"x~00000000", 3}}));
  EXPECT_FALSE(cursor.covers(Cursor(Cursor::Map{{kA, 1}, {"k~00000000", 1}})));
  EXPECT_TRUE(cursor.covers(Cursor(Cursor::Map{{"a~00000000", 4}, {"x~00000000", 2}})));
}

}  // namespace
}  // namespace inkmesh::cursor_test
