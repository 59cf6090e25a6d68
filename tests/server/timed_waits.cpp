// The server's threads rest between their rounds, in a timed wait for a condition variable. Here such a wait takes its real time,
// whatever a test has done to the clock. The linker sends all calls of pthread_cond_clockwait() to this file.
#include <pthread.h>

#include <cerrno>
#include <chrono>
#include <ctime>

#include "support/test_clock.h"

namespace inkmesh::server::test {

int original_timed_wait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                        const timespec* until) asm("__real_pthread_cond_clockwait");
int timed_wait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
               const timespec* until) asm("__wrap_pthread_cond_clockwait");

int timed_wait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock, const timespec* until) {
  using std::chrono::nanoseconds;
  using std::chrono::seconds;
  using std::chrono::steady_clock;
  if (clock != CLOCK_MONOTONIC) return original_timed_wait(condition, mutex, clock, until);
  const steady_clock::time_point end(seconds(until->tv_sec) + nanoseconds(until->tv_nsec));
  timespec now{};
  clock_gettime(clock, &now);
  const nanoseconds real_end = seconds(now.tv_sec) + nanoseconds(now.tv_nsec) + (end - steady_clock::now());
  const timespec real_until{real_end / seconds(1), (real_end % seconds(1)).count()};
  const int result = original_timed_wait(condition, mutex, clock, &real_until);
  // The standard library asks the clock whether the time is up.
  if (result == ETIMEDOUT) fake_next_reading(end);
  return result;
}

}  // namespace inkmesh::server::test
