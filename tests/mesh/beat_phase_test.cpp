#include "mesh/beat_phase.h"

#include <gtest/gtest.h>

#include <chrono>

namespace inkmesh::mesh::beat_phase_test {
namespace {

constexpr TimeUs kFullSecondUs = 1'763'890'000'000'000;
constexpr TimeUs kIntervalUs = std::chrono::microseconds(kHelloInterval).count();

TEST(BeatPhase, IsTheSameAfterTenBeatsOfNearlyTheUsualLengthWheneverANodeStarts) {
  for (TimeUs start_us = kFullSecondUs; start_us < kFullSecondUs + kIntervalUs; start_us += 777) {
    TimeUs now_us = start_us;
    for (int beats = 0; beats < 10; ++beats) {
      const milliseconds interval = until_next_beat(now_us);
      ASSERT_LE(std::chrono::abs(interval - kHelloInterval), kBeatShiftMax);
      now_us += static_cast<TimeUs>(interval.count()) * 1000;
    }
    ASSERT_LT(now_us % kIntervalUs, 1000U) << "from " << start_us;
    ASSERT_EQ(until_next_beat(now_us), kHelloInterval);
  }
}

}  // namespace
}  // namespace inkmesh::mesh::beat_phase_test
