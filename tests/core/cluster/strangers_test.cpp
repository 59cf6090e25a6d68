// What a node makes of a caller that is not on its lists.
#include "core/cluster/strangers.h"

#include <gtest/gtest.h>

#include <vector>

namespace inkmesh::core::strangers_test {
namespace {

struct Row {
  const char* what;
  StrangerFacts facts;
  bool is_removed;
  bool may_have_strokes;
};

TEST(Strangers, FollowTheTable) {
  // The facts: is_resynced, may_lack_strokes, is_removed; was_met, has_left, has_former_key; knows_of_removal, has_uncounted.
  const std::vector<Row> rows = {
      {"a node of a newer file", {true}, false, true},
      {"a retired node", {true, false, false, true, true}, true, false},
      {"a node that an earlier release has removed", {true, false, false, true}, true, false},
      {"a retired node, during a resync for another list", {false, false, false, true, true}, true, false},
      {"a member that a shorter file lacks", {false, false, false, true}, false, true},
      {"a node that a backup has seen leave", {false, true, false, true, true}, false, true},
      {"a caller that another peer has told", {false, true, false, false, false, false, true}, false, false},
      {"this node was removed itself", {true, false, true, true, true}, false, true},
      {"a removed node that has acknowledged strokes", {true, false, false, true, true, false, true, true}, true, true},
      {"a former key", {true, false, false, false, false, true}, true, false},
      {"a former key that claims strokes", {false, true, false, true, true, true, false, true}, false, false},
  };
  for (const Row& row : rows) {
    const StrangerVerdict verdict = judge_stranger(row.facts);
    EXPECT_EQ(verdict.is_removed, row.is_removed) << row.what;
    EXPECT_EQ(verdict.may_have_strokes, row.may_have_strokes) << row.what;
  }
}

}  // namespace
}  // namespace inkmesh::core::strangers_test
