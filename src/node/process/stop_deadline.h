// Ends a stopping process whose store does not close, because its disk hangs. That loses no more than a crash does: nothing that was
// acknowledged.
#pragma once

#include <string>

#include "base/mutex.h"
#include "base/worker.h"

namespace inkmesh::node {

/// Declare it before the store, so that it outlives that. Its destructor lifts the deadline.
class StopDeadline {
 public:
  /// Call it once, before the store at `path` is closed. `disk_hangs`: the node knows that already, and waits only a moment.
  void start(std::string path, bool disk_hangs, int exit_code);

 private:
  Mutex mutex_;
  Worker worker_{"stop-deadline", mutex_};
};

}  // namespace inkmesh::node
