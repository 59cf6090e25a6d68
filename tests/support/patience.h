// How long tests wait for something that must happen.
#pragma once

#include <chrono>

namespace inkmesh {

/// Only a hang takes longer, also on a busy machine and under a sanitizer.
inline constexpr std::chrono::seconds kPatience{60};

/// For the timeouts of tests. test_clock.h does not affect it.
using RealClock = std::chrono::system_clock;

}  // namespace inkmesh
