#include "access/revocations.h"

#include <gtest/gtest.h>

#include "access/token.h"

namespace inkmesh::access::revocations_test {
namespace {

constexpr std::int64_t kNow = 1'800'000'000;

TEST(Revocations, OnlyTheLatestOfAUserOrIdCounts) {
  Revocations known;
  for (const std::int64_t before_s : {kNow - 5, kNow, kNow, kNow - 9})
    known.add({user_digest("ann"), before_s});
  EXPECT_EQ(known.before(user_digest("ann")), kNow);
  EXPECT_EQ(known.before(user_digest("bob")), 0);
  EXPECT_EQ(known.before(id_digest("ann")), 0);
  EXPECT_EQ(known.size(), 1U);
  EXPECT_EQ(known.version(), 2U) << "a repeat changes nothing";
}

TEST(Revocations, OneWithAnEndHoldsForTheTokensThatItHasRefused) {
  Revocations known;
  known.add({user_digest("ann"), kNow, kNow + 100});
  EXPECT_EQ(known.before(user_digest("ann")), kNow);
  known.add({id_digest("links:7"), Revocation::kAllTokens, kNow + 100});
  EXPECT_EQ(known.before(id_digest("links:7")), kNow + 101 + kClockToleranceS);
  known.add({id_digest("laptop"), Revocation::kAllTokens});
  EXPECT_EQ(known.before(id_digest("laptop")), Revocation::kAllTokens);
}

}  // namespace
}  // namespace inkmesh::access::revocations_test
