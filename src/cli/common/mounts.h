// Finds a folder whose disk or share is not mounted. What is written there fills the wrong disk, and the next mount hides it.
#pragma once

#include <istream>
#include <string>
#include <vector>

namespace inkmesh::cli {

/// Where disks are mounted, by the text of /proc/self/mountinfo. An automount point that waits for its disk does not count, nor does a folder
/// that is bound to itself, as systemd does for `ReadWritePaths=`.
std::vector<std::string> mounted_points(std::istream& mountinfo);

/// The innermost of `expected` mount points that `path` lies below and that is not among `mounted`. Empty: there is none.
std::string missing_mount(const std::string& path, const std::vector<std::string>& expected,
                          const std::vector<std::string>& mounted);

/// A message with the remedy, if /etc/fstab or a mount unit names a disk for `path` that is not mounted. Otherwise empty.
std::string mount_problem(const std::string& path);

/// Throws that message as std::runtime_error.
void require_mounted(const std::string& path);

}  // namespace inkmesh::cli
