#include "store/wal/background_thread.h"

#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>

namespace inkmesh::store {
namespace {

/// The kernel's `struct sched_attr`, which glibc declares only from 2.41 on.
struct SchedulingAttributes {
  std::uint32_t size = sizeof(SchedulingAttributes);
  std::uint32_t policy = SCHED_BATCH;
  std::uint64_t flags = 0;
  std::int32_t nice = 0;
  std::uint32_t realtime_priority = 0;
  std::uint64_t slice_ns = 10'000'000;  ///< the default is at most 3 ms
  std::uint64_t deadline_ns = 0;
  std::uint64_t period_ns = 0;
};

}  // namespace

int become_background_thread() {
  const int policy = sched_getscheduler(0);
  if (policy != SCHED_OTHER) return policy < 0 ? errno : 0;
  SchedulingAttributes attributes;
  errno = 0;  // -1 is a valid nice value
  attributes.nice = getpriority(PRIO_PROCESS, 0);
  if (errno != 0) return errno;
  return syscall(SYS_sched_setattr, 0, &attributes, 0) == 0 ? 0 : errno;
}

}  // namespace inkmesh::store
