// The monotonic clock: it never goes back, and only differences mean anything.
#pragma once

#include <chrono>
#include <cstdint>

#include "inkmesh/types.h"

namespace inkmesh {

/// Rounded down. `time` is not negative.
inline std::uint64_t in_us(std::chrono::nanoseconds time) {
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(time).count());
}

inline std::uint64_t monotonic_us() {
  return in_us(std::chrono::steady_clock::now().time_since_epoch());
}

inline MonotonicMs monotonic_ms() {
  return monotonic_us() / 1000;
}

/// Microseconds since 1970.
inline TimeUs wall_us() {
  return in_us(std::chrono::system_clock::now().time_since_epoch());
}

/// Seconds since 1970.
inline std::int64_t wall_s() {
  return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch()).count();
}

}  // namespace inkmesh
