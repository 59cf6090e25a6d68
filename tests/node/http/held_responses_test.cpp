#include "node/http/held_responses.h"

#include <gtest/gtest.h>

namespace inkmesh::node {
namespace {

TEST(HeldResponses, EachWaitsForTheEntriesOfItsTurnAndNoLaterOnes) {
  HeldResponses held;
  held.hold(1, {}, 0);
  EXPECT_TRUE(held.release({5, 3}, 0).empty());
  held.hold(2, {}, 10);
  EXPECT_TRUE(held.release({7, 4}, 10).empty());
  const auto released = held.release({9, 5}, 20);
  ASSERT_EQ(released.size(), 1U);
  EXPECT_EQ(released[0].first, 1U);
  EXPECT_EQ(released[0].second.status, 200);
  EXPECT_EQ(held.release({9, 7}, 30).at(0).first, 2U);
  EXPECT_TRUE(held.empty());
}

TEST(HeldResponses, AFullDiskFailsTheRequestAndItsRepetitions) {
  HeldResponses held;
  MonotonicMs now_ms = 0;
  for (const ConnId conn : {1U, 2U}) {
    held.hold(conn, {}, now_ms);
    now_ms += HeldResponses::kHoldMs;
    EXPECT_TRUE(held.release({5, 4}, now_ms - 1).empty());
    EXPECT_EQ(held.release({5, 4}, now_ms).at(0).second.status, 503);
  }
  held.hold(3, {}, now_ms);
  EXPECT_EQ(held.release({5, 5}, now_ms).at(0).second.status, 200);
}

}  // namespace
}  // namespace inkmesh::node
