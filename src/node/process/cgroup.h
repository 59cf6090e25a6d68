// The limits that cgroups put on this process, as containers and systemd set them.
#pragma once

#include <cstdint>
#include <string>

namespace inkmesh::node {

/// The lowest limits of the process's cgroup and of all above it. UINT64_MAX: no limit.
struct CgroupLimits {
  std::uint64_t memory_bytes =
      UINT64_MAX;  ///< above it, the kernel throttles the process (memory.high) or ends it (memory.max)
  std::uint64_t cores = UINT64_MAX;  ///< the CPU quota, rounded up to whole cores
};

/// Reads cgroups of version 1 and 2. `root`: the folder in which proc and sys are; other than "" in tests.
CgroupLimits cgroup_limits(const std::string& root = "");

}  // namespace inkmesh::node
