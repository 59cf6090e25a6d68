// Memory that clients of all addresses share. An address may hold as much of it as it leaves for others: at most half, or a
// third if another one does the same (dynamic thresholds: Choudhury and Hahne, 1998). Any thread may call.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <unordered_map>

#include "base/mutex.h"

namespace inkmesh {

class ByteShares {
 public:
  /// Counts `bytes` for the clients of a share, see share_of(). False: they hold too much. `all`: the memory for everybody.
  bool hold(std::uint64_t share, std::size_t bytes, std::uint64_t all) {
    const MutexLock lock(mutex_);
    const auto found = held_.find(share);
    const std::uint64_t own = found == held_.end() ? 0 : found->second;
    if (own + bytes > all - std::min(all, total_)) return false;
    if (bytes == 0) return true;
    held_[share] += bytes;
    total_ += bytes;
    return true;
  }
  /// After hold().
  void release(std::uint64_t share, std::size_t bytes) {
    if (bytes == 0) return;
    const MutexLock lock(mutex_);
    const auto found = held_.find(share);
    found->second -= bytes;
    if (found->second == 0) held_.erase(found);
    total_ -= bytes;
  }

 private:
  Mutex mutex_;
  std::unordered_map<std::uint64_t, std::uint64_t> held_ GUARDED_BY(mutex_);
  std::uint64_t total_ GUARDED_BY(mutex_) = 0;
};

}  // namespace inkmesh
