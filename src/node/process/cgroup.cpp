#include "node/process/cgroup.h"

#include <algorithm>
#include <fstream>
#include <vector>

namespace inkmesh::node {
namespace {

/// The positive numbers at the beginning of a file. None for `max` and `-1`, which mean no limit.
std::vector<std::uint64_t> numbers_in_file(const std::string& path) {
  std::vector<std::uint64_t> numbers;
  std::ifstream file(path);
  for (std::int64_t number = 0; file >> number && number > 0;)
    numbers.push_back(static_cast<std::uint64_t>(number));
  return numbers;
}

/// Applies the limits in one cgroup's folder. Each version has only its own files.
void apply_cgroup(const std::string& folder, CgroupLimits& limits) {
  for (const char* name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
    for (const std::uint64_t bytes : numbers_in_file(folder + name))
      limits.memory_bytes = std::min(limits.memory_bytes, bytes);
  }
  // The quota, and the period in which it may be used, both in microseconds.
  std::vector<std::uint64_t> cpu;
  for (const char* name : {"/cpu.max", "/cpu.cfs_quota_us", "/cpu.cfs_period_us"}) {
    for (const std::uint64_t number : numbers_in_file(folder + name))
      cpu.push_back(number);
  }
  if (cpu.size() == 2) limits.cores = std::min(limits.cores, (cpu[0] + cpu[1] - 1) / cpu[1]);
}

}  // namespace

CgroupLimits cgroup_limits(const std::string& root) {
  CgroupLimits limits;
  // A line is `0::/path` for version 2. Version 1 has a folder for each set of controllers: `4:cpu,cpuacct:/path`.
  std::ifstream lines(root + "/proc/self/cgroup");
  for (std::string line; std::getline(lines, line);) {
    const std::size_t controllers_at = line.find(':') + 1;
    const std::size_t path_at = line.find(":/", controllers_at);
    if (path_at == std::string::npos) continue;
    const std::string folder = root + "/sys/fs/cgroup/" + line.substr(controllers_at, path_at - controllers_at);
    // Each cgroup above has limits of its own. In a container the path may lead outside: only the last folder is there.
    for (std::string path = line.substr(path_at + 1);; path.resize(path.rfind('/'))) {
      apply_cgroup(folder + path, limits);
      if (path.empty()) break;
    }
  }
  return limits;
}

}  // namespace inkmesh::node
