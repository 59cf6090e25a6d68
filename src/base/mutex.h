// Mutexes whose use clang checks: .ci/run compiles src with -Wthread-safety. Other compilers ignore the marks.
//
//   Mutex mutex_;
//   int size_ GUARDED_BY(mutex_) = 0;       used only while mutex_ is locked
//   void grow() REQUIRES(mutex_);           called only while mutex_ is locked
//
//   const MutexLock lock(mutex_);           locks mutex_ until the end of the scope
//   ready_.wait(lock, [this]() REQUIRES(mutex_) { return size_ > 0; });
#pragma once

#include <pthread.h>

#include <chrono>
#include <condition_variable>
#include <mutex>

#ifdef __clang__
#define INKMESH_THREAD_SAFETY(mark) __attribute__((mark))
#else
#define INKMESH_THREAD_SAFETY(mark)
#endif

#define GUARDED_BY(mutex) INKMESH_THREAD_SAFETY(guarded_by(mutex))
#define REQUIRES(...) INKMESH_THREAD_SAFETY(requires_capability(__VA_ARGS__))
#define ACQUIRE(...) INKMESH_THREAD_SAFETY(acquire_capability(__VA_ARGS__))
#define RELEASE(...) INKMESH_THREAD_SAFETY(release_capability(__VA_ARGS__))
/// For a function that is safe for a reason that clang cannot see. A comment gives the reason.
#define NO_THREAD_SAFETY_ANALYSIS INKMESH_THREAD_SAFETY(no_thread_safety_analysis)

namespace inkmesh {

class INKMESH_THREAD_SAFETY(capability("mutex")) Mutex {
 public:
  void lock() ACQUIRE() {
    mutex_.lock();
  }
  void unlock() RELEASE() {
    mutex_.unlock();
  }
  /// False: another thread has held it for that time. It reads the clock only if it has to wait.
  bool try_lock_for(std::chrono::nanoseconds time) INKMESH_THREAD_SAFETY(try_acquire_capability(true)) {
    if (mutex_.try_lock()) return true;
    // std::timed_mutex would do this, but it cannot wait for a std::condition_variable.
    const std::chrono::nanoseconds until = std::chrono::system_clock::now().time_since_epoch() + time;
    const timespec deadline{until.count() / std::nano::den, until.count() % std::nano::den};
    return pthread_mutex_timedlock(mutex_.native_handle(), &deadline) == 0;
  }

 private:
  friend class MutexLock;
  std::mutex mutex_;
};

/// Locks a mutex until the end of the scope.
class INKMESH_THREAD_SAFETY(scoped_lockable) MutexLock {
 public:
  explicit MutexLock(Mutex& mutex) ACQUIRE(mutex) : lock_(mutex.mutex_) {}
  ~MutexLock() RELEASE() = default;
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

  /// Locks it again after unlock().
  void lock() ACQUIRE() {
    lock_.lock();
  }
  void unlock() RELEASE() {
    lock_.unlock();
  }

 private:
  friend class ConditionVariable;
  std::unique_lock<std::mutex> lock_;
};

/// std::condition_variable for a Mutex. `is_ready` runs while the mutex is locked.
class ConditionVariable {
 public:
  void notify_one() {
    condition_.notify_one();
  }
  void notify_all() {
    condition_.notify_all();
  }

  void wait(MutexLock& lock) {
    condition_.wait(lock.lock_);
  }
  template <typename IsReady>
  void wait(MutexLock& lock, IsReady is_ready) {
    condition_.wait(lock.lock_, is_ready);
  }
  template <typename Rep, typename Period>
  void wait_for(MutexLock& lock, std::chrono::duration<Rep, Period> time) {
    condition_.wait_for(lock.lock_, time);
  }
  /// Returns what `is_ready` returned last.
  template <typename Rep, typename Period, typename IsReady>
  bool wait_for(MutexLock& lock, std::chrono::duration<Rep, Period> time, IsReady is_ready) {
    return condition_.wait_for(lock.lock_, time, is_ready);
  }
  template <typename Clock, typename Duration>
  void wait_until(MutexLock& lock, std::chrono::time_point<Clock, Duration> time) {
    condition_.wait_until(lock.lock_, time);
  }

 private:
  std::condition_variable condition_;
};

}  // namespace inkmesh
