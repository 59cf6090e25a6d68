#include "support/test_clock.h"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <ctime>
#include <utility>

namespace inkmesh {
namespace {

// A stronger order would synchronize all threads that read the clock, and so hide their races from ThreadSanitizer.
constexpr std::memory_order kRelaxed = std::memory_order_relaxed;
constexpr std::int64_t kNsPerMs = 1'000'000;

std::atomic<std::int64_t> last_reading_ns{0};  // of the kernel's clock
std::atomic<std::int64_t> shown_ns{0};
std::atomic<std::int64_t> step_ns_max{INT64_MAX};
thread_local std::int64_t faked_ns = 0;  // 0: none

std::chrono::nanoseconds read_clock() {
  if (faked_ns != 0) return std::chrono::nanoseconds(std::exchange(faked_ns, 0));
  timespec time{};
  clock_gettime(CLOCK_MONOTONIC, &time);
  const std::int64_t reading_ns = time.tv_sec * 1'000 * kNsPerMs + time.tv_nsec;
  std::int64_t before_ns = last_reading_ns.load(kRelaxed);
  while (before_ns < reading_ns && !last_reading_ns.compare_exchange_weak(before_ns, reading_ns, kRelaxed)) {
  }
  const std::int64_t step_ns = std::clamp<std::int64_t>(reading_ns - before_ns, 0, step_ns_max.load(kRelaxed));
  return std::chrono::nanoseconds(shown_ns.fetch_add(step_ns, kRelaxed) + step_ns);
}

void limit_steps(std::int64_t ns) {
  read_clock();  // the time until now counts by the old limit
  step_ns_max.store(ns, kRelaxed);
}

}  // namespace

void stop_clock() {
  limit_steps(0);
}

void run_clock_without_stalls() {
  limit_steps(100 * kNsPerMs);
}

void advance_clock(std::chrono::milliseconds time) {
  shown_ns.fetch_add(time.count() * kNsPerMs, kRelaxed);
}

void fake_next_reading(std::chrono::steady_clock::time_point time) {
  faked_ns = time.time_since_epoch().count();
}

}  // namespace inkmesh

std::chrono::steady_clock::time_point std::chrono::steady_clock::now() noexcept {
  return time_point(inkmesh::read_clock());
}
