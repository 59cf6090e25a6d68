#include "cli/common/mounts.h"

#include <mntent.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <stdexcept>

#include "base/text.h"

namespace inkmesh::cli {
namespace {

/// `table`: in the format of /etc/fstab. An automount point is mounted only once its file system is.
std::vector<std::string> mount_points_in(const char* table) {
  std::vector<std::string> points;
  const std::unique_ptr<FILE, int (*)(FILE*)> file(::setmntent(table, "re"), ::endmntent);
  while (const mntent* const entry = file ? ::getmntent(file.get()) : nullptr) {
    if (std::string_view(entry->mnt_type) != "autofs") points.emplace_back(entry->mnt_dir);
  }
  return points;
}

std::vector<std::string> expected_mount_points() {
  std::vector<std::string> points = mount_points_in("/etc/fstab");
  std::error_code has_no_units;
  for (const auto& unit : std::filesystem::directory_iterator("/etc/systemd/system", has_no_units)) {
    if (unit.path().extension() != ".mount") continue;
    std::ifstream file(unit.path());
    for (std::string line; std::getline(file, line);) {
      if (starts_with(line, "Where=")) points.emplace_back(trim(line.substr(line.find('=') + 1)));
    }
  }
  return points;
}

}  // namespace

std::string missing_mount(const std::string& path, const std::vector<std::string>& expected,
                          const std::vector<std::string>& mounted) {
  std::string innermost;
  for (std::string point : expected) {
    point.erase(point.find_last_not_of('/') + 1);
    if (starts_with(path + "/", point + "/") && point.size() > innermost.size()) innermost = point;
  }
  return std::find(mounted.begin(), mounted.end(), innermost) == mounted.end() ? innermost : "";
}

std::string mount_problem(const std::string& path) {
  const std::filesystem::path absolute = std::filesystem::absolute(path);
  std::error_code is_unreachable;
  // This also triggers an automount.
  const std::filesystem::path real = std::filesystem::weakly_canonical(absolute / ".", is_unreachable);
  const std::string point =
      missing_mount(is_unreachable ? absolute : real, expected_mount_points(), mount_points_in("/proc/self/mounts"));
  if (point.empty()) return {};
  return point + " is not mounted, so " + path +
         " would be on the wrong disk. Mount it. If that disk is gone for good, " +
         "remove its line in /etc/fstab, or its mount unit";
}

void require_mounted(const std::string& path) {
  if (const std::string problem = mount_problem(path); !problem.empty()) throw std::runtime_error(problem);
}

}  // namespace inkmesh::cli
