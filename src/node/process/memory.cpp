#include "node/process/memory.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>

#include "base/file_text.h"
#include "node/process/cgroup.h"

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
std::uint64_t line_bytes(std::string_view text, std::string_view name) {
  for (std::size_t at = text.find(name); at != std::string_view::npos; at = text.find(name, at + 1)) {
    if (at == 0 || text[at - 1] == '\n') return number_in(text.substr(at + name.size())).value_or(0) * 1024;
  }
  return 0;
}

}  // namespace

std::uint64_t resident_bytes() {
  return line_bytes(file_text("/proc/self/status"), "VmRSS:");
}

std::uint64_t anonymous_bytes() {
  const std::string status = file_text("/proc/self/status");
  return line_bytes(status, "RssAnon:") + line_bytes(status, "VmSwap:");
}

std::uint64_t memory_of_machine(const std::string& root, unsigned nodes) {
  return std::min(line_bytes(file_text(root + "/proc/meminfo"), "MemTotal:") / nodes, cgroup_limits(root).memory_bytes);
}

}  // namespace inkmesh::node
