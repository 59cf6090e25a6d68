// Counts durations in fixed buckets, for a Prometheus histogram. It reads no clock and takes no lock.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace inkmesh {

struct DurationHistogram {
  /// The inclusive upper bounds of the buckets. One more bucket has all longer durations.
  static constexpr std::array<std::uint64_t, 16> kBoundsUs = {
      100,    250,     500,     1'000,   2'500,     5'000,     10'000,    25'000,
      50'000, 100'000, 250'000, 500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000};

  void add(std::uint64_t us) {
    std::size_t bucket = 0;
    while (bucket < kBoundsUs.size() && us > kBoundsUs[bucket])
      ++bucket;
    ++counts[bucket];
    sum_us += us;
  }

  std::array<std::uint64_t, kBoundsUs.size() + 1> counts = {};  ///< not cumulative
  std::uint64_t sum_us = 0;
};

}  // namespace inkmesh
