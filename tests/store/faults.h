// Faults of the disk. This program replaces fdatasync, fsync, fallocate, mkdir, open, pwrite and writev of the C library, for LMDB too.
#pragma once

#include <atomic>

namespace inkmesh::store {

struct Faults {
  std::atomic<int> fdatasync_errno{0};  ///< every call fails with it; 0: none
  std::atomic<int> fallocate_errno{0};
  std::atomic<int> mkdir_errno{0};
  std::atomic<int> write_errno{0};           ///< pwrite and writev
  std::atomic<int> spared_writes{0};         ///< this many calls succeed before write_errno applies
  std::atomic<int> direct_write_errno{0};    ///< pwrite with O_DIRECT
  std::atomic<bool> write_short{false};      ///< pwrite and writev write one byte less
  std::atomic<bool> fdatasync_waits{false};  ///< calls return only once this is false again
  std::atomic<unsigned> fdatasync_calls{0};
  /// Each call of a replaced function counts this down. The one that reaches 0 fails with EIO, and later ones succeed.
  std::atomic<long> calls_to_failure{0};
};

extern Faults faults;

/// Its destructor ends all faults.
struct FaultsEnd {
  ~FaultsEnd();
};

}  // namespace inkmesh::store
