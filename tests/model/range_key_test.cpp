#include "inkmesh/range_key.h"

#include <gtest/gtest.h>

#include "inkmesh/range_set.h"

namespace inkmesh {
namespace {

using KeyKind = RangeKey::Kind;
using KeyMark = RangeKey::Mark;

TEST(RangeKey, EachTextHasOneMeaning) {
  struct Row {
    RangeKey key;
    KeyKind kind;
    std::string_view epoch = {};
    KeyMark mark = KeyMark::none;
    bool lists_strokes = false;
  };
  const std::vector<Row> rows = {
      {"ws1~5k2m9x1q", KeyKind::origin, "5k2m9x1q", KeyMark::none, true},
      {"ws1~illusion", KeyKind::origin, "illusion"},
      {"5k2m9x1q~expunged", KeyKind::permanent, "5k2m9x1q", KeyMark::expunged, true},
      {"5k2m9x1q~outdated", KeyKind::permanent, "5k2m9x1q", KeyMark::outdated, true},
      {"ws1~expunged", KeyKind::permanent, "ws1", KeyMark::expunged},
      {"5k2m9x1q-17~unproven", KeyKind::unproven, "5k2m9x1q", KeyMark::none, true},
      {"5k2m9x1q-17e~unproven", KeyKind::unproven, "5k2m9x1q", KeyMark::expunged, true},
      {"5k2m9x1q-17o~unproven", KeyKind::unproven, "5k2m9x1q", KeyMark::outdated, true},
      {"5k2m9x1q-e~unproven", KeyKind::other},
      {"5k2m9x1q-17xe~unproven", KeyKind::other},
      {"5k2m9x1q-99999999999999999999~unproven", KeyKind::other},
      {"illusion-17~unproven", KeyKind::other},
      {"5k2m9x1q~replaced", KeyKind::replaced},
      {"0-17~finished", KeyKind::finished},
      {"17~original", KeyKind::original},
      {"shapes~continue", KeyKind::other},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(row.key.c_str());
    EXPECT_EQ(row.key.kind(), row.kind);
    EXPECT_EQ(row.key.epoch(), row.epoch);
    EXPECT_EQ(row.key.mark(), row.mark);
    EXPECT_EQ(row.key.lists_strokes(), row.lists_strokes);
    EXPECT_EQ(row.key.latest().value_or(0), row.kind == KeyKind::unproven ? 17U : 0U);
    EXPECT_EQ(row.key.hash().value_or(0), row.kind == KeyKind::original ? 17U : 0U);
  }
  EXPECT_FALSE(RangeKey("x17~original").hash());
}

TEST(RangeKey, MarksHaveTheTextThatStoresHold) {
  EXPECT_STREQ(RangeKey::permanent("ws1~5k2m9x1q", KeyMark::expunged).c_str(), "5k2m9x1q~expunged");
  EXPECT_STREQ(RangeKey::permanent("5k2m9x1q", KeyMark::outdated).c_str(), "5k2m9x1q~outdated");
  EXPECT_STREQ(RangeKey::unproven("5k2m9x1q", KeyMark::none, 17).c_str(), "5k2m9x1q-17~unproven");
  EXPECT_STREQ(RangeKey::unproven("5k2m9x1q", KeyMark::expunged, 17).c_str(), "5k2m9x1q-17e~unproven");
  EXPECT_STREQ(RangeKey::unproven("5k2m9x1q", KeyMark::outdated, 17).c_str(), "5k2m9x1q-17o~unproven");
  EXPECT_STREQ(RangeKey::finished("0-17").c_str(), "0-17~finished");
  EXPECT_STREQ(RangeKey::original(17).c_str(), "17~original");
  EXPECT_STREQ(RangeKey::shapes_continue().c_str(), "shapes~continue");
}

TEST(RangeKey, KeepsItsMeaningInEachSet) {
  const RangeSet given({{"5k2m9x1q-17e~unproven", {{1, 5}}}});
  RangeSet added;
  added.add(given);
  const RangeSet cut = given.without(RangeSet({{"5k2m9x1q-17e~unproven", {{2, 2}}}}));
  for (const RangeSet& set : {added, cut, RangeSet::from_bytes(given.to_bytes()).value()}) {
    const RangeKey& key = set.entries().at(0).first;
    EXPECT_EQ(key.epoch(), "5k2m9x1q");
    EXPECT_EQ(key.mark(), KeyMark::expunged);
    EXPECT_EQ(key.latest(), 17U);
  }
}

}  // namespace
}  // namespace inkmesh
