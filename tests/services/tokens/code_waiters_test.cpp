#include "services/tokens/code_waiters.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

namespace inkmesh::node::code_waiters_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(CodeWaiters, ACodeReachesThoseWhoWaitForItOnce) {
  CodeWaiters waiters;
  ASSERT_TRUE(waiters.add({1, 7, "BCDFGHJKL"}, 0));
  ASSERT_TRUE(waiters.add({2, 7, "BCDFGHJKM"}, 10));
  ASSERT_TRUE(waiters.add({3, 8, "BCDFGHJKL"}, 20));
  EXPECT_THAT(waiters.take_waiting_for("BCDFGHJK"), IsEmpty());
  EXPECT_THAT(waiters.take_waiting_for("BCDFGHJKL"), ElementsAre(1, 3));
  EXPECT_THAT(waiters.take_waiting_for("BCDFGHJKL"), IsEmpty());
  EXPECT_EQ(waiters.next_ms(), 3'010U);
  EXPECT_THAT(waiters.take_expired(3'009), IsEmpty());
  EXPECT_THAT(waiters.take_expired(3'010), ElementsAre(2));
  EXPECT_FALSE(waiters.next_ms());
}

/// Ten guesses in each millisecond, for half a minute.
int guesses_from(std::uint64_t addresses, CodeWaiters& waiters) {
  int taken = 0;
  for (ConnId conn = 0; conn < 300'000; ++conn) {
    waiters.take_expired(conn / 10);
    taken += waiters.add({conn, conn % addresses, "code" + std::to_string(conn)}, conn / 10) ? 1 : 0;
  }
  return taken;
}

TEST(CodeWaiters, ANodeAllowsTheRateOfGuessesThatTheManualStates) {
  CodeWaiters waiters;
  EXPECT_EQ(guesses_from(100'000, waiters), 30 * 200);
}

TEST(CodeWaiters, OneAddressThatGuessesLeavesRoomForOthers) {
  CodeWaiters waiters;
  EXPECT_EQ(guesses_from(1, waiters), 500);
  EXPECT_TRUE(waiters.add({1, 1, "BCDFGHJKL"}, 30'000));
}

}  // namespace
}  // namespace inkmesh::node::code_waiters_test
