#include "access/revocations.h"

#include <gtest/gtest.h>

#include "access/token.h"

namespace inkmesh::access::revocations_test {
namespace {

constexpr std::int64_t kNow = 1'800'000'000;

TEST(Revocations, ApplyToEarlierTokensAsLongAsTheseAreAccepted) {
  Revocations known;
  known.add({user_digest("ann"), kNow, kNow + 100}, kNow);
  EXPECT_TRUE(known.revokes(user_digest("ann"), kNow - 1, kNow));
  EXPECT_TRUE(known.revokes(user_digest("ann"), 0, kNow)) << "a token without iat";
  EXPECT_FALSE(known.revokes(user_digest("ann"), kNow, kNow));
  EXPECT_FALSE(known.revokes(user_digest("bob"), 0, kNow));
  EXPECT_FALSE(known.revokes(id_digest("ann"), 0, kNow));
  EXPECT_TRUE(known.revokes(user_digest("ann"), 0, kNow + 100 + kClockToleranceS));
  EXPECT_FALSE(known.revokes(user_digest("ann"), 0, kNow + 101 + kClockToleranceS));
}

TEST(Revocations, AllInForceAreLoadedHoweverManyAreKept) {
  std::vector<Revocation> stored;
  for (std::int64_t left = 8; left > -100; --left)
    stored.push_back({user_digest(std::to_string(left)), kNow, kNow + 1000 * left});
  std::size_t listed = 0;
  Revocations known(2);
  known.load(
      [&](std::size_t limit) {
        listed = std::min(limit, stored.size());
        return std::vector(stored.begin(), stored.begin() + static_cast<std::ptrdiff_t>(listed));
      },
      kNow);
  EXPECT_EQ(known.count_in_force(kNow), 9U);
  EXPECT_LT(listed, 20U) << "ended ones stay on the disk";
}

TEST(Revocations, OneThatHasEndedDoesNotWidenALaterOne) {
  Revocations known;
  const TokenDigest links = id_digest("links:drawing_7");
  known.add({links, Revocation::kAllTokens, kNow + 100}, kNow);
  known.add({links, kNow, kNow + 9000}, kNow);
  EXPECT_TRUE(known.revokes(links, kNow + 1, kNow + 1));
  EXPECT_FALSE(known.revokes(links, kNow + 1, kNow + 1000));
  EXPECT_TRUE(known.revokes(links, kNow - 1, kNow + 1000));
}

TEST(Revocations, ARepeatChangesNothing) {
  Revocations known;
  for (int time = 0; time < 2; ++time)
    known.add({user_digest("ann"), kNow, kNow}, kNow);
  EXPECT_EQ(known.version(), 1U);
  EXPECT_EQ(known.count_in_force(kNow), 1U);
}

TEST(Revocations, HoldAgainWhenAClockThatWasAheadIsCorrected) {
  Revocations known;
  known.add({user_digest("ann"), kNow, kNow + 100}, kNow + 9000);
  EXPECT_EQ(known.count_in_force(kNow + 9000), 0U);
  EXPECT_TRUE(known.revokes(user_digest("ann"), 0, kNow));
  EXPECT_EQ(known.count_in_force(kNow), 1U);
}

TEST(Revocations, OnlyEndedOnesMakeRoom) {
  Revocations known(2);
  const Revocation ended{user_digest("old"), kNow, kNow + 100};
  known.add(ended, kNow);
  for (const char* user : {"ann", "bob", "eve"})
    known.add({user_digest(user), kNow, kNow + 9000}, kNow + 1000);
  EXPECT_FALSE(known.has(ended));
  EXPECT_EQ(known.count_in_force(kNow + 1000), 3U);
}

}  // namespace
}  // namespace inkmesh::access::revocations_test
