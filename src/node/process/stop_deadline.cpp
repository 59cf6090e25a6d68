#include "node/process/stop_deadline.h"

#include <chrono>
#include <utility>

#include "node/process/logging.h"

namespace inkmesh::node {

void StopDeadline::start(std::string path, bool disk_hangs, int exit_code) {
  worker_.start([this, path = std::move(path), disk_hangs, exit_code] {
    using std::chrono::seconds;
    MutexLock lock(mutex_);
    // The warning comes before systemd loses its patience.
    if (!worker_.sleep(lock, seconds(disk_hangs ? 1 : 5))) return;
    if (!disk_hangs) {
      log(Severity::warning, "the stop waits for the disk with the store " + path + ", for up to a minute");
      if (!worker_.sleep(lock, seconds(55))) return;
    }
    end_process(exit_code, "the disk with the store " + path +
                               " hangs, so the node ends without closing its store. No acknowledged stroke is lost. "
                               "Check the disk before you start the node again");
  });
}

}  // namespace inkmesh::node
