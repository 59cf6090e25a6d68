#include "node/process/memory.h"

#include <algorithm>
#include <charconv>
#include <fstream>
#include <limits>
#include <optional>
#include <string_view>

namespace inkmesh::node {
namespace {

/// The number at the beginning of a text, after spaces.
std::optional<std::uint64_t> number_in(std::string_view text) {
  const std::size_t begin = std::min(text.find_first_not_of(" \t"), text.size());
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data() + begin, text.data() + text.size(), number);
  return error == std::errc{} ? std::optional(number) : std::nullopt;
}

/// The number in KiB in a line such as `RssAnon:   1234 kB`, in bytes.
std::uint64_t line_bytes(const std::string& file, std::string_view name) {
  std::ifstream lines(file);
  for (std::string line; std::getline(lines, line);) {
    if (line.compare(0, name.size(), name) == 0) return number_in(line.substr(name.size())).value_or(0) * 1024;
  }
  return 0;
}

/// The limit in a cgroup's file; without one the largest number.
std::uint64_t limit_in(const std::string& file) {
  std::ifstream lines(file);
  std::string line;
  std::getline(lines, line);
  return number_in(line).value_or(std::numeric_limits<std::uint64_t>::max());
}

}  // namespace

std::uint64_t resident_bytes() {
  return line_bytes("/proc/self/status", "VmRSS:");
}

std::uint64_t anonymous_bytes() {
  const std::string status = "/proc/self/status";
  return line_bytes(status, "RssAnon:") + line_bytes(status, "VmSwap:");
}

std::uint64_t memory_of_machine(const std::string& root) {
  std::uint64_t bytes = line_bytes(root + "/proc/meminfo", "MemTotal:");
  // A line is `0::/path` for cgroup v2, and `4:memory:/path` for v1.
  std::ifstream lines(root + "/proc/self/cgroup");
  for (std::string line; std::getline(lines, line);) {
    const std::size_t path_at = line.find('/');
    if (path_at == std::string::npos) continue;
    const bool v2 = line.compare(0, 3, "0::") == 0;
    if (!v2 && line.find(":memory:") == std::string::npos) continue;
    const std::string folder = root + (v2 ? "/sys/fs/cgroup" : "/sys/fs/cgroup/memory");
    const std::string file = v2 ? "/memory.max" : "/memory.limit_in_bytes";
    // Each cgroup above has a limit of its own. In a container the path may lead outside: only the last file is there.
    std::string path = line.substr(path_at);
    for (;;) {
      while (!path.empty() && path.back() == '/')
        path.pop_back();
      bytes = std::min(bytes, limit_in(folder + path + file));
      if (path.empty()) break;
      path.resize(path.rfind('/'));
    }
  }
  return bytes;
}

}  // namespace inkmesh::node
