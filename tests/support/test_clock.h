// Control over std::chrono::steady_clock, for the whole process: test_clock.cpp replaces its now(). So a test decides when the
// timeouts of the code under test end and when its rate limits refill. The clock runs normally until a test calls one of these.
//
// Timers of Asio notice a change when they next wake up. Timed waits for a condition variable follow this clock, so they do not end
// while it is stopped (tests/server/timed_waits.cpp changes that). Tests measure their own timeouts with RealClock.
#pragma once

#include <chrono>

namespace inkmesh {

/// Only advance_clock() moves the clock from now on.
void stop_clock();

/// The clock runs, but counts at most 100 ms between two readings. So a stall of the process trips no timeout.
void run_clock_without_stalls();

void advance_clock(std::chrono::milliseconds time);

/// The next reading of this thread, and only that one, gives `time`.
void fake_next_reading(std::chrono::steady_clock::time_point time);

}  // namespace inkmesh
