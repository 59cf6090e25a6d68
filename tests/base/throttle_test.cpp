#include "base/throttle.h"

#include <gtest/gtest.h>

namespace inkmesh::throttle_test {
namespace {

constexpr std::uint64_t kSender = 1;
constexpr std::uint64_t kOther = 2;
constexpr std::size_t kMiB = std::size_t{1} << 20;

/// How many requests of that size the address gets through in 20 s.
unsigned allowed_requests(Throttle& throttle, std::size_t bytes) {
  unsigned allowed = 0;
  for (MonotonicMs now_ms = 1000; now_ms < 21'000; now_ms += 50) {
    for (; throttle.allows(kSender, now_ms); ++allowed)
      throttle.charge(kSender, bytes, now_ms);
    EXPECT_TRUE(throttle.allows(kOther, now_ms));
  }
  return allowed;
}

TEST(Throttle, AnAddressGetsAMiBOrTwoThousandRequestsASecond) {
  for (const auto& [bytes, per_s] : {std::pair{std::size_t{0}, 2048.0}, {kMiB / 16, 16.0}, {2 * kMiB, 0.5}}) {
    Throttle throttle;
    throttle.set_on(true);
    EXPECT_NEAR(allowed_requests(throttle, bytes) / 20.0, per_s, per_s / 10 + 0.05) << bytes;
  }
}

TEST(Throttle, NothingCountsOutsideABacklog) {
  Throttle throttle;
  throttle.charge(kSender, 10 * kMiB, 1000);
  throttle.set_on(true);
  EXPECT_TRUE(throttle.allows(kSender, 1000));
  throttle.charge(kSender, 10 * kMiB, 1000);
  EXPECT_FALSE(throttle.allows(kSender, 1000));
  throttle.set_on(false);
  EXPECT_TRUE(throttle.allows(kSender, 1000));
}

}  // namespace
}  // namespace inkmesh::throttle_test
