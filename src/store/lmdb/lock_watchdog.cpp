#include "store/lmdb/lock_watchdog.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <utility>

#include "store/lmdb/map_access.h"

namespace inkmesh::store {
namespace {

/// False for a thread that waits for a slow disk or for a core.
bool is_sleeping(pid_t thread) {
  std::string state;
  std::getline(std::ifstream("/proc/self/task/" + std::to_string(thread) + "/stat"), state);
  return state.find(") S ") != std::string::npos;
}

}  // namespace

LockWatchdog::LockWatchdog(std::string folder) : folder_(std::move(folder)) {
  worker_.start([this] { watch(); });
}

int LockWatchdog::run(const std::function<int()>& call) {
  const pid_t thread = gettid();
  {
    const MutexLock lock(mutex_);
    waited_s_[thread] = 0;
  }
  const int code = call();
  const MutexLock lock(mutex_);
  waited_s_.erase(thread);
  return code;
}

/// Counts its own turns instead of reading a clock, because the whole process may have been paused.
void LockWatchdog::watch() {
  constexpr unsigned wait_s_max = 10;
  MutexLock lock(mutex_);
  while (worker_.sleep(lock, std::chrono::seconds(1))) {
    if (!std::all_of(waited_s_.begin(), waited_s_.end(), [](const auto& wait) { return is_sleeping(wait.first); }))
      continue;
    for (auto& [thread, seconds] : waited_s_) {
      if (++seconds < wait_s_max) continue;
      end_on_reader_table(
          folder_.c_str(),
          "lock.mdb has been locked for 10 s: it is damaged, or another program holds it and must be ended");
    }
  }
}

}  // namespace inkmesh::store
