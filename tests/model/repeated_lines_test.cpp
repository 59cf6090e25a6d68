#include <gtest/gtest.h>

#include "model/repeated_lines.h"

namespace inkmesh::repeated_lines_test {
namespace {

constexpr MonotonicMs kPeriod = RepeatedLines::kPeriodMs;

unsigned written(RepeatedLines& lines, unsigned times, const std::string& text, MonotonicMs now_ms) {
  unsigned count = 0;
  for (unsigned i = 0; i < times; ++i)
    count += lines.take(Severity::error, text, now_ms) ? 1 : 0;
  return count;
}

TEST(RepeatedLines, TheFirstOnesAreWrittenAndTheOthersCounted) {
  RepeatedLines lines(5, 256);
  EXPECT_EQ(written(lines, 100, "full", 1'000), 5U);
  EXPECT_EQ(written(lines, 1, "other", 1'000), 1U);
  EXPECT_TRUE(lines.counted(1'000 + kPeriod - 1).empty());
  EXPECT_EQ(lines.due_ms(), 1'000 + kPeriod);
  auto counted = lines.counted(1'000 + kPeriod);
  ASSERT_EQ(counted.size(), 1U);
  EXPECT_EQ(counted[0].text, "full");
  EXPECT_EQ(counted[0].lines, 95U);
  EXPECT_EQ(counted[0].severity, Severity::error);
  // While it goes on, there is one line for each period.
  EXPECT_EQ(written(lines, 7, "full", 1'000 + kPeriod + 1), 0U);
  counted = lines.counted(1'000 + 2 * kPeriod);
  ASSERT_EQ(counted.size(), 1U);
  EXPECT_EQ(counted[0].lines, 7U);
}

TEST(RepeatedLines, AfterAQuietPeriodATextIsNewAgain) {
  RepeatedLines lines(5, 256);
  EXPECT_EQ(written(lines, 4, "full", 0), 4U);
  EXPECT_EQ(written(lines, 4, "full", kPeriod), 4U);
  EXPECT_EQ(written(lines, 4, "full", kPeriod), 1U);
  EXPECT_EQ(lines.counted(2 * kPeriod).size(), 1U);
  EXPECT_TRUE(lines.counted(3 * kPeriod).empty());
  EXPECT_EQ(lines.due_ms(), std::nullopt) << "nothing is kept";
  EXPECT_EQ(written(lines, 1, "full", 3 * kPeriod), 1U);
}

TEST(RepeatedLines, TextsThatDifferInNumbersAreTheSameButNotThoseWithOtherNames) {
  RepeatedLines lines(5, 256);
  unsigned count = 0;
  for (unsigned i = 0; i < 20; ++i)
    count += lines.take(Severity::info, "refused " + std::to_string(i) + " strokes", 0) ? 1 : 0;
  EXPECT_EQ(count, 5U);
  for (unsigned i = 0; i < 20; ++i)
    EXPECT_TRUE(lines.take(Severity::info, "peer ws" + std::to_string(i) + " is up", 0));
}

TEST(RepeatedLines, AtTheEndAllCountsAreTaken) {
  RepeatedLines lines(5, 256);
  written(lines, 6, "full", 0);
  EXPECT_TRUE(lines.counted(1).empty());
  ASSERT_EQ(lines.counted(1, true).size(), 1U);
}

TEST(RepeatedLines, SoManyTextsAtOnceAreWrittenThatNoneIsRemembered) {
  RepeatedLines lines(5, 256);
  for (unsigned i = 0; i < 256; ++i)
    EXPECT_EQ(written(lines, 1, "x" + std::to_string(i), 0), 1U);
  EXPECT_EQ(written(lines, 10, "one more", 0), 10U);
  EXPECT_EQ(written(lines, 10, "x0", 0), 4U);
}

}  // namespace
}  // namespace inkmesh::repeated_lines_test
