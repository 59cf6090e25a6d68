// Durations over time: a histogram for each interval.
#pragma once

#include <cstdint>
#include <map>

#include "generator/histogram.h"
#include "load/json.h"

namespace inkmesh::bench {

class Timeline {
 public:
  /// `zero_ns`: time 0 of the plot; earlier times are negative. `step_ns`: length of an interval.
  Timeline(std::uint64_t zero_ns, std::uint64_t step_ns) : zero_ns_(zero_ns), step_ns_(step_ns) {}

  void add(std::uint64_t at_ns, std::uint64_t value);

  /// Returns lists with one entry for each interval that has values: `s` (its beginning), `p50_us`, `p99_us`, `count`.
  JsonObject json() const;

 private:
  std::uint64_t zero_ns_;
  std::uint64_t step_ns_;
  std::map<std::int64_t, Histogram> intervals_;  // by number; those before time 0 are negative
};

}  // namespace inkmesh::bench
