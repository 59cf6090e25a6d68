// What a node may do, for each thing that its state, its file and its peers can say about it.
#include "core/cluster/role.h"

#include <gtest/gtest.h>

#include <vector>

#include "inkmesh/problem_codes.h"

namespace inkmesh::core::role_test {
namespace {

struct Row {
  const char* what;
  RoleFacts facts;
  const char* excluded;  ///< the reason's code
  bool serves_readers;
  bool acknowledges;
};

TEST(Role, FollowsTheTable) {
  // The facts: removed_by, is_new, nodes, leaves, joins, is_misplaced, reachable, foreign, refusing_key, with_other_key, superseded,
  // is_unplaced.
  const std::vector<Row> rows = {
      {"a member", {"", false, 3, false, false, false, 2}, "", true, true},
      {"a member that is cut off", {"", false, 3}, "", true, true},
      {"a new node that joins", {"", true, 4, false, true, false, 3}, "joining", true, false},
      {"a new node that has met no member", {"", true, 3, false, false, false, 1, 0, 0, 0, "", true}, "", true, false},
      {"a node that hands off", {"", false, 4, true, false, false, 3}, "leaving", true, true},
      {"a node that has left", {"ws1", false, 1, true}, "leaving", false, false},
      {"a retired node boots", {"ws1", false, 4}, "removed", false, false},
      {"two retired nodes boot", {"ws1", false, 5, false, false, true, 1}, "removed", false, false},
      {"the peers call another address", {"", false, 3, false, false, true}, "unreachable", false, true},
      {"a replaced machine boots", {"", false, 3, false, false, false, 0, 0, 0, 0, "a"}, "superseded", false, true},
      {"a leaving node runs twice", {"", false, 3, true, false, false, 0, 0, 0, 0, "a"}, "superseded", false, true},
      {"one peer has a foreign store", {"", false, 3, false, false, false, 1, 1}, "", true, true},
      {"one of two stores is foreign", {"", false, 2, false, false, false, 0, 1}, "", true, true},
      {"this store is foreign", {"", false, 3, false, false, false, 0, 2}, "other_cluster", false, false},
      {"one peer has a wrong file", {"", false, 3, false, false, false, 1, 0, 1}, "", true, true},
      {"the only peer in reach refuses", {"", false, 3, false, false, false, 0, 0, 1}, "keys_refused", false, false},
      {"two of four were given up", {"", false, 4, false, false, false, 1, 0, 2}, "keys_refused", false, false},
      {"new nodes start too early", {"", true, 5, false, false, false, 3, 0, 1}, "keys_refused", false, false},
      {"a stranger is at one address", {"", true, 2, false, false, false, 0, 0, 0, 1}, "", true, true},
      {"the others have new keys", {"", false, 4, false, false, false, 0, 0, 0, 3}, "keys_refused", false, false},
  };
  for (const Row& row : rows) {
    const Role role = role_of(row.facts);
    EXPECT_EQ(role.excluded ? name_of(role.excluded->code) : "", row.excluded) << row.what;
    EXPECT_EQ(!role.is_shut_out, row.serves_readers) << row.what;
    EXPECT_EQ(role.acknowledges, row.acknowledges) << row.what;
  }
}

}  // namespace
}  // namespace inkmesh::core::role_test
