#include "cli/common/mounts.h"

#include <mntent.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <sstream>
#include <stdexcept>

#include "base/text.h"

namespace inkmesh::cli {
namespace {

std::vector<std::string> expected_mount_points() {
  std::vector<std::string> points;
  const auto expect = [&points](const std::filesystem::path& what, const std::filesystem::path& where) {
    // A folder is bound to itself only to give it other options.
    if (what / "" != where / "") points.push_back(where);
  };
  const std::unique_ptr<FILE, int (*)(FILE*)> fstab(::setmntent("/etc/fstab", "re"), ::endmntent);
  while (const mntent* const entry = fstab ? ::getmntent(fstab.get()) : nullptr)
    expect(entry->mnt_fsname, entry->mnt_dir);
  std::error_code has_no_units;
  for (const auto& unit : std::filesystem::directory_iterator("/etc/systemd/system", has_no_units)) {
    if (unit.path().extension() != ".mount") continue;
    std::ifstream file(unit.path());
    std::string what, where;
    for (std::string line; std::getline(file, line);) {
      if (starts_with(line, "What=")) what = trim(line.substr(line.find('=') + 1));
      if (starts_with(line, "Where=")) where = trim(line.substr(line.find('=') + 1));
    }
    expect(what, where);
  }
  return points;
}

/// The kernel writes a space, a tab, a line break and a backslash as three octal digits.
std::string unescaped(std::string path) {
  for (std::size_t at = 0; (at = path.find('\\', at)) != std::string::npos; ++at)
    path.replace(at, 4, 1, static_cast<char>(std::stoi(path.substr(at + 1, 3), nullptr, 8)));
  return path;
}

struct Mount {
  std::string parent;
  std::string device;
  std::filesystem::path root;  ///< the folder of the device that shows at `point`
  std::filesystem::path point;
  bool is_subvolume = false;  ///< of Btrfs, which may be mounted where it shows anyway

  bool only_repeats(const Mount& below) const {
    return !is_subvolume && device == below.device &&
           root.lexically_relative(below.root) == point.lexically_relative(below.point);
  }
};

}  // namespace

std::vector<std::string> mounted_points(std::istream& mountinfo) {
  std::map<std::string, Mount> mounts;
  for (std::string line; std::getline(mountinfo, line);) {
    std::string id, parent, device, root, point;
    std::istringstream(line) >> id >> parent >> device >> root >> point;
    if (line.find(" - autofs ") != std::string::npos) continue;
    mounts[id] = {parent, device, unescaped(root), unescaped(point), ends_with(line, ",subvol=" + root)};
  }
  std::vector<std::string> points;
  for (const auto& [id, mount] : mounts) {
    const auto below = mounts.find(mount.parent);
    if (below == mounts.end() || !mount.only_repeats(below->second)) points.push_back(mount.point);
  }
  return points;
}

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
  std::ifstream mountinfo("/proc/self/mountinfo");
  const std::string point =
      missing_mount(is_unreachable ? absolute : real, expected_mount_points(), mounted_points(mountinfo));
  if (point.empty()) return {};
  return point + " is not mounted, so " + path +
         " would be on the wrong disk. Mount it. If that disk is gone for good, " +
         "remove its line in /etc/fstab, or its mount unit";
}

void require_mounted(const std::string& path) {
  if (const std::string problem = mount_problem(path); !problem.empty()) throw std::runtime_error(problem);
}

}  // namespace inkmesh::cli
