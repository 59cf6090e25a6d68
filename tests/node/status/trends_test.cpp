#include <gtest/gtest.h>

#include "node/status/trends.h"

namespace inkmesh::node::trends_test {
namespace {

constexpr MonotonicMs kHourMs = 3'600'000;
constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;

/// Samples of some hours. `room(hour)`: in GiB.
template <typename Room>
void sample(Trends& trends, double from_h, double to_h, Room&& room) {
  for (double hour = from_h; hour <= to_h; hour += 0.5) {
    trends.note(static_cast<MonotonicMs>(hour * static_cast<double>(kHourMs)),
                static_cast<std::uint64_t>(room(hour) * static_cast<double>(kGiB)), 0);
  }
}

TEST(Trends, ForeseeWhenTheStoreIsFull) {
  Trends trends;
  sample(trends, 0, 24, [](double hour) { return 100 - hour; });
  ASSERT_TRUE(trends.full_in_s().has_value());
  EXPECT_NEAR(static_cast<double>(*trends.full_in_s()), 76 * 3'600, 3'600);
}

TEST(Trends, AYoungNodeForeseesNothing) {
  Trends trends;
  EXPECT_EQ(trends.full_in_s(), std::nullopt);
  sample(trends, 0, 0.5, [](double hour) { return 100 - 90 * hour; });
  EXPECT_EQ(trends.full_in_s(), std::nullopt);
  sample(trends, 1, 1, [](double hour) { return 100 - 90 * hour; });
  EXPECT_TRUE(trends.full_in_s().has_value()) << "an hour is enough where the store fills within hours";
}

TEST(Trends, AnImportThatHasEndedIsNoTrend) {
  Trends trends;
  sample(trends, 0, 2, [](double hour) { return 100 - 30 * hour; });
  EXPECT_TRUE(trends.full_in_s().has_value());
  sample(trends, 2.5, 5, [](double) { return 40; });
  EXPECT_EQ(trends.full_in_s(), std::nullopt);
}

TEST(Trends, AStoreThatGetsRoomOrStaysIsNotFull) {
  Trends trends;
  sample(trends, 0, 24, [](double hour) { return 50 + hour; });
  EXPECT_EQ(trends.full_in_s(), std::nullopt);
  Trends still;
  sample(still, 0, 24, [](double) { return 50; });
  EXPECT_EQ(still.full_in_s(), std::nullopt);
}

TEST(Trends, OnlyTheLastDaysCount) {
  Trends trends;
  sample(trends, 0, 100, [](double) { return 1'000; });
  sample(trends, 100.5, 200, [](double hour) { return 1'000 - 2 * (hour - 100); });
  EXPECT_NEAR(static_cast<double>(trends.full_in_s().value_or(0)), 400 * 3'600, 3'600);
}

TEST(Trends, CountTheRepairsOfAWeek) {
  Trends trends;
  EXPECT_EQ(trends.repairs_in_week(3), 3U);
  trends.note(0, 1, 0);
  trends.note(24 * kHourMs, 1, 5);
  EXPECT_EQ(trends.repairs_in_week(7), 7U);
  trends.note(7 * 24 * kHourMs + 1, 1, 7);
  EXPECT_EQ(trends.repairs_in_week(7), 2U);
}

}  // namespace
}  // namespace inkmesh::node::trends_test
