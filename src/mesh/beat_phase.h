// All nodes send their Hellos at the same moments of the wall clock. A node then reads and answers those of many peers in one turn. If
// they were spread over the interval, each Hello and each answer would wake it. Clocks that differ lose only this saving.
#pragma once

#include <algorithm>
#include <chrono>

#include "inkmesh/types.h"
#include "mesh/limits.h"

namespace inkmesh::mesh {

/// Timeouts are counted in beats. So whatever the wall clock does, an interval differs from kHelloInterval by at most this time.
constexpr milliseconds kBeatShiftMax{25};

/// The time from a beat at the wall time `now_us` to the next one. Beats move towards the nearest multiple of kHelloInterval.
inline milliseconds until_next_beat(TimeUs now_us) {
  const milliseconds now(static_cast<milliseconds::rep>(now_us / 1000));
  const milliseconds late = (now + kHelloInterval / 2) % kHelloInterval - kHelloInterval / 2;
  return kHelloInterval - std::clamp(late, -kBeatShiftMax, kBeatShiftMax);
}

}  // namespace inkmesh::mesh
