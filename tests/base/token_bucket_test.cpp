#include "base/token_bucket.h"

#include <gtest/gtest.h>

namespace inkmesh::token_bucket_test {
namespace {

TEST(TokenBucket, AllowsABurstThenTheRate) {
  const Rate rate{10, 5};
  TokenBucket bucket;
  for (int i = 0; i < 5; ++i)
    EXPECT_TRUE(bucket.take(rate, 1'000));
  EXPECT_FALSE(bucket.take(rate, 1'000));
  EXPECT_EQ(bucket.wait_ms(rate, 1'000), 100U);
  EXPECT_FALSE(bucket.take(rate, 1'099));
  EXPECT_TRUE(bucket.take(rate, 1'100));
  EXPECT_FALSE(bucket.take(rate, 1'100));
}

TEST(TokenBucket, NeverAllowsMoreThanABurst) {
  const Rate rate{1'000'000, 3};
  TokenBucket bucket;
  for (const MonotonicMs now : {5'000ULL, 50'000'000ULL}) {
    for (int i = 0; i < 3; ++i)
      EXPECT_TRUE(bucket.take(rate, now));
    EXPECT_FALSE(bucket.take(rate, now));
  }
}

TEST(TokenBucket, AllowsTheRateInTheLongRun) {
  const Rate rate{7, 7};
  TokenBucket bucket;
  int given = 0;
  for (MonotonicMs now = 1'000; now < 101'000; now += 3)
    given += bucket.take(rate, now) ? 1 : 0;
  EXPECT_NEAR(given, 700 + 7, 1);
}

TEST(TokenBucket, AnOverdraftIsPaidBackBeforeItIsReady) {
  const Rate rate{40'000, 500};
  TokenBucket bucket;
  bucket.overdraw(rate, 900, 1'000);
  EXPECT_EQ(bucket.ready_ms(rate), 1'011U);
  EXPECT_FALSE(bucket.ready(rate, 1'010));
  EXPECT_EQ(bucket.ready_ms(rate), 1'011U);
  EXPECT_TRUE(bucket.ready(rate, 1'011));
}

}  // namespace
}  // namespace inkmesh::token_bucket_test
