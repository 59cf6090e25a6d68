// Resource usage and limits of this process.
#pragma once

#include <cstdint>
#include <optional>

#include "inkmesh/config.h"

namespace inkmesh::node {

struct ProcessUsage {
  std::uint64_t resident_bytes = 0;
  double cpu_seconds = 0;  ///< user and system
  std::uint64_t descriptors = 0;
  std::uint64_t descriptors_max = 0;
  double start_time_s = 0;     ///< seconds since 1970
  std::uint64_t uptime_s = 0;  ///< also right after a change of the clock
};

ProcessUsage process_usage();

/// Raises the soft limit of file descriptors to the hard limit and returns it.
std::uint64_t raise_descriptor_limit();

/// The file descriptors that a node needs for these limits and a cluster of `nodes` nodes.
std::uint64_t descriptors_needed(const LimitSettings& limits, std::size_t nodes);

/// Lowers the wanted limits to what `descriptors_max` allows in a cluster of `nodes` nodes. Nothing if that is not
/// enough to run a node.
std::optional<LimitSettings> limits_within(std::uint64_t descriptors_max, const LimitSettings& wanted,
                                           std::size_t nodes);

/// The cores that the process can keep busy: those of its affinity mask, or fewer if a cgroup has a CPU quota. At least 1.
unsigned usable_cores();

/// Random bits from the kernel. Throws std::system_error if it fails.
std::uint64_t random_bits();

}  // namespace inkmesh::node
