// The opposite of MutexLock.
#pragma once

#include "base/mutex.h"

namespace inkmesh {

/// Unlocks a locked mutex until the end of the scope, also if an exception ends it.
class Unlocked {
 public:
  explicit Unlocked(Mutex& mutex) NO_THREAD_SAFETY_ANALYSIS : mutex_(mutex) {
    mutex_.unlock();
  }
  ~Unlocked() NO_THREAD_SAFETY_ANALYSIS {
    mutex_.lock();
  }
  Unlocked(const Unlocked&) = delete;
  Unlocked& operator=(const Unlocked&) = delete;

 private:
  Mutex& mutex_;
};

}  // namespace inkmesh
