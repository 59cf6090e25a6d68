// A thread for work that would delay all clients if their own thread did it: a TLS handshake takes about 1 ms, and so does
// the compression of a long history.
#pragma once

#include <cstdint>
#include <functional>

#include "base/fair_queue.h"
#include "base/mutex.h"
#include "base/worker.h"

namespace inkmesh::server {

class FairThread {
 public:
  /// `name`: as tools show it, up to 15 characters. `niceness`: how far its priority is below that of the process.
  explicit FairThread(const char* name, int niceness = 0) : niceness_(niceness), worker_(name, mutex_) {}
  ~FairThread();
  FairThread(const FairThread&) = delete;
  FairThread& operator=(const FairThread&) = delete;

  /// Runs `step` soon, on the thread of this object. Clients of one share (see share_of()) take turns with the others.
  /// The caller limits the number of waiting steps. `step` must not throw.
  void run(std::uint64_t share, std::function<void()> step);

  /// Ends the thread, and drops the steps that wait.
  void stop();

 private:
  struct Task : FairQueue::Member {
    std::function<void()> step;
  };

  void work();

  const int niceness_;
  Mutex mutex_;
  FairQueue waiting_ GUARDED_BY(mutex_);
  Worker worker_;  ///< begins with the first step
};

}  // namespace inkmesh::server
