#include "load/timeline.h"

#include <gtest/gtest.h>

#include "generator/clock.h"

namespace inkmesh::bench::timeline_test {
namespace {

TEST(Timeline, EachIntervalHasItsOwnQuantiles) {
  constexpr std::uint64_t kZero = 100 * kSecond;
  Timeline timeline(kZero, kSecond / 2);
  timeline.add(kZero - 1, 10 * kMicrosecond);
  timeline.add(kZero - kSecond / 2, 10 * kMicrosecond);
  timeline.add(kZero, 20 * kMicrosecond);
  timeline.add(kZero + 2 * kSecond, 30 * kMicrosecond);
  EXPECT_EQ(timeline.json().text(), R"({"s":[-0.5,0,2],"p50_us":[10,20,30],"p99_us":[10,20,30],"count":[2,1,1]})");
}

}  // namespace
}  // namespace inkmesh::bench::timeline_test
