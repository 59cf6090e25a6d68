// Finds a folder whose disk or share is not mounted. What is written there fills the wrong disk, and the next mount hides it.
#pragma once

#include <string>
#include <vector>

namespace inkmesh::cli {

/// The innermost of `expected` mount points that `path` lies below and that is not among `mounted`. Empty: there is none.
std::string missing_mount(const std::string& path, const std::vector<std::string>& expected,
                          const std::vector<std::string>& mounted);

/// A message with the remedy, if /etc/fstab or a mount unit names a disk for `path` that is not mounted. Otherwise empty.
std::string mount_problem(const std::string& path);

/// Throws that message as std::runtime_error.
void require_mounted(const std::string& path);

}  // namespace inkmesh::cli
