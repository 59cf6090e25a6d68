#include "cli/bench/ramp.h"

#include <gtest/gtest.h>

namespace inkmesh::cli::measure::ramp_test {
namespace {

/// The largest load that passes. The step with the number `hiccup` is slow in any case.
std::uint32_t search(Ramp ramp, std::uint32_t capacity, int hiccup = -1) {
  std::uint32_t carried = 0;
  for (int step = 0; const auto load = ramp.next(); ++step) {
    EXPECT_GT(*load, carried);
    if (step == 60) return UINT32_MAX;
    const bool passes = *load <= capacity && step != hiccup;
    if (passes) carried = *load;
    ramp.record(passes ? Ramp::Verdict::passed : Ramp::Verdict::slow);
  }
  return carried;
}

TEST(Ramp, FindsAnyCapacityWithinATenth) {
  for (const std::uint32_t first : {1U, 7U, 100U}) {
    for (std::uint32_t capacity = 0; capacity < 3'000; ++capacity) {
      const std::uint32_t carried = search(Ramp(first), capacity);
      ASSERT_LE(carried, capacity);
      ASSERT_GE(carried + carried / 10, capacity);
    }
  }
}

TEST(Ramp, OneSlowStepDoesNotEndTheGrowth) {
  EXPECT_EQ(search(Ramp(100), 5'000, 2), search(Ramp(100), 5'000));
}

TEST(Ramp, AnOverloadIsNotRepeated) {
  Ramp ramp(100);
  ramp.record(Ramp::Verdict::overloaded);
  EXPECT_EQ(ramp.next(), 50U);
}

TEST(Ramp, EndsAtItsCap) {
  for (const std::uint32_t largest : {0U, 30U, 130U}) {
    Ramp ramp(100);
    ramp.cap(largest);
    EXPECT_EQ(search(ramp, 5'000), largest);
  }
}

}  // namespace
}  // namespace inkmesh::cli::measure::ramp_test
