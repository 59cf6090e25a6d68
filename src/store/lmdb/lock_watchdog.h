// LMDB's two mutexes are bytes of lock.mdb. If these are damaged, a mutex looks locked forever, and LMDB has no timeout. The watchdog
// ends the process when a thread has waited for ten seconds.
#pragma once

#include <sys/types.h>

#include <functional>
#include <map>
#include <string>

#include "base/mutex.h"
#include "base/worker.h"

namespace inkmesh::store {

class LockWatchdog {
 public:
  /// `folder`: of the store, for the message.
  explicit LockWatchdog(std::string folder);

  /// Returns `call()`, a function of LMDB that locks a mutex. It must not throw. Any thread.
  int run(const std::function<int()>& call);

 private:
  void watch();

  const std::string folder_;
  Mutex mutex_;
  std::map<pid_t, unsigned> waited_s_ GUARDED_BY(mutex_);  ///< by thread, while it is in run()
  Worker worker_{"store-locks", mutex_};
};

}  // namespace inkmesh::store
