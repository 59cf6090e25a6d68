#include "core/cluster/sweep.h"

#include <gtest/gtest.h>

#include <vector>

namespace inkmesh::core::sweep_test {
namespace {

/// Checks that the parts follow each other, and returns what they have of all hashes, in units of Sweep::kAll.
std::uint64_t advance(Sweep& sweep, std::uint64_t part, std::uint64_t& next) {
  std::uint64_t visited = 0;
  sweep.advance(part, [&](HashRange range) {
    EXPECT_EQ(range.first, next);
    EXPECT_LT(range.first, range.last);
    next = range.last + 1;
    visited += ((range.last - range.first) >> 32U) + 1;
  });
  return visited;
}

TEST(Sweep, VisitsEachHashOnce) {
  for (const std::uint64_t part : {Sweep::kAll, Sweep::kAll / 3, Sweep::kAll / 1000 + 1}) {
    Sweep sweep;
    std::uint64_t next = 0;
    EXPECT_EQ(advance(sweep, part, next), 0U) << "no pass has begun";
    sweep.begin();
    std::uint64_t visited = 0;
    while (sweep.running())
      visited += advance(sweep, part, next);
    EXPECT_EQ(visited, Sweep::kAll);
    EXPECT_EQ(next, 0U);
  }
}

TEST(Sweep, APassThatBeginsAgainVisitsAllOnceMore) {
  Sweep sweep;
  std::uint64_t next = 0;
  sweep.begin();
  advance(sweep, Sweep::kAll / 4 * 3, next);
  sweep.begin();
  EXPECT_EQ(advance(sweep, Sweep::kAll / 2, next), Sweep::kAll / 2) << "past the end, from 0 on";
  EXPECT_TRUE(sweep.running());
  EXPECT_EQ(advance(sweep, Sweep::kAll, next), Sweep::kAll / 2);
  EXPECT_FALSE(sweep.running());
}

TEST(Sweep, APartHasAboutSoManyChannels) {
  EXPECT_EQ(Sweep::part_of(100, 0), Sweep::kAll);
  EXPECT_EQ(Sweep::part_of(100, 100), Sweep::kAll);
  EXPECT_NEAR(static_cast<double>(Sweep::part_of(100, 1000)), static_cast<double>(Sweep::kAll) / 10, 1000);
  EXPECT_GE(Sweep::part_of(1, SIZE_MAX), 1U);
}

}  // namespace
}  // namespace inkmesh::core::sweep_test
