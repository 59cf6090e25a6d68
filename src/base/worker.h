// A named background thread that can be woken and stopped.
#pragma once

#include <pthread.h>

#include <atomic>
#include <chrono>
#include <thread>
#include <utility>

#include "base/mutex.h"

namespace inkmesh {

/// Declare it after all members that its thread uses, so that the thread has ended before they are destroyed.
///
/// The waits are for the thread itself, and their `lock` holds the owner's mutex.
class Worker {
 public:
  using Clock = std::chrono::steady_clock;

  /// `name`: as `top -H` shows it, up to 15 characters. `mutex`: guards what the thread waits for, and must outlive the object.
  Worker(const char* name, Mutex& mutex) : name_(name), mutex_(mutex) {}
  ~Worker() {
    join();
  }
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  /// Call it once. `run` must not throw, and must return soon after stop().
  template <typename Run>
  void start(Run run) {
    thread_ = std::thread([this, run = std::move(run)] {
      pthread_setname_np(pthread_self(), name_);
      run();
    });
  }
  bool is_started() const {
    return thread_.joinable();
  }

  /// Call it after changing what the thread waits for. Any thread, with or without the mutex.
  void wake() {
    wake_.notify_one();
  }
  /// Asks the thread to end, and does not wait. Any thread, without the mutex.
  void stop() {
    {
      const MutexLock lock(mutex_);
      stopping_ = true;
    }
    wake();
  }
  /// stop(), and waits for the end. Not on the thread itself.
  void join() {
    stop();
    if (thread_.joinable()) thread_.join();
  }
  /// True after stop(). Any thread.
  const std::atomic<bool>& stopping() const {
    return stopping_;
  }

  /// Waits for wake(), stop() or the deadline. It may return earlier, so callers loop.
  void wait(MutexLock& lock, Clock::time_point deadline = Clock::time_point::max()) {
    if (stopping_) return;
    if (deadline == Clock::time_point::max()) {
      wake_.wait(lock);
    } else {
      wake_.wait_until(lock, deadline);
    }
  }
  /// Waits for the whole time, whatever wake() says. False: stop() has ended the wait.
  bool sleep(MutexLock& lock, Clock::duration time) {
    return !wake_.wait_for(lock, time, [this] { return stopping_.load(); });
  }

 private:
  const char* const name_;
  Mutex& mutex_;
  ConditionVariable wake_;
  std::atomic<bool> stopping_{false};  ///< set under the mutex, so that no wait misses it
  std::thread thread_;
};

}  // namespace inkmesh
