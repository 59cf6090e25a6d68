#include "store/common/file_lock.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <filesystem>
#include <system_error>

#include "base/whole_file.h"
#include "store/common/disk_file.h"
#include "store/common/store.h"

namespace inkmesh::store {
namespace {

bool try_lock(const Descriptor& file, const std::string& path, int kind) {
  if (flock(file.get(), kind | LOCK_NB) == 0) return true;
  if (errno != EWOULDBLOCK) throw_file_error(path, "cannot be locked", errno);
  return false;
}

[[noreturn]] void throw_in_use(const std::string& path) {
  throw StoreError(
      "store " + path + " is in use by another process, perhaps through a link in another folder. Stop that " +
          "process (`fuser " + path + "` finds it), or copy the folder with `cp -rL`, which makes no links.",
      EWOULDBLOCK);
}

/// Returns 0 or an errno.
int copy_contents(const Descriptor& from, int to) {
  constexpr std::size_t bytes_at_once = std::size_t{1} << 30;
  for (;;) {
    // On btrfs and XFS, the two files share their blocks.
    const ssize_t copied = copy_file_range(from.get(), nullptr, to, nullptr, bytes_at_once, 0);
    if (copied == 0) return 0;
    if (copied < 0 && errno != EINTR) return errno;
  }
}

/// A crash leaves the old file or the whole copy.
void replace_by_copy(const Descriptor& file, const struct stat& info, const std::string& path) {
  std::error_code error;
  const std::filesystem::path target = std::filesystem::canonical(path, error);
  if (error) throw_file_error(path, "cannot be read", error.value());
  const int code = write_whole_file(target, info.st_mode & ACCESSPERMS, [&](int copy) {
    if (geteuid() == 0 && fchown(copy, info.st_uid, info.st_gid) != 0) return errno;
    return copy_contents(file, copy);
  });
  if (code == 0) return flush_names(target.parent_path());
  throw_file_error(path, "has another hard link, which must not change with it, and cannot be copied", code);
}

}  // namespace

Descriptor lock_file(const std::string& path) {
  for (;;) {
    Descriptor file(open(path.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0640));
    if (!file) return file;
    struct stat info {};
    if (fstat(file.get(), &info) != 0) throw_file_error(path, "cannot be read", errno);
    const bool has_other_name = info.st_nlink > 1;
    // Those who read it under the other name do not hinder a copy.
    const bool is_locked = try_lock(file, path, LOCK_EX) || (has_other_name && try_lock(file, path, LOCK_SH));
    if (!is_locked) throw_in_use(path);
    if (!is_file_at(file, path)) continue;
    if (!has_other_name) return file;
    replace_by_copy(file, info, path);
  }
}

bool is_file_at(const Descriptor& file, const std::string& path) {
  struct stat opened {};
  struct stat named {};
  if (fstat(file.get(), &opened) != 0 || stat(path.c_str(), &named) != 0)
    throw_file_error(path, "cannot be read", errno);
  return opened.st_dev == named.st_dev && opened.st_ino == named.st_ino;
}

bool is_open_elsewhere(const Descriptor& file) {
  // An open() during the lease sends a signal. The default, SIGIO, would end this process.
  if (fcntl(file.get(), F_SETSIG, SIGURG) != 0) return false;
  // The kernel refuses a write lease while the file is open elsewhere.
  if (fcntl(file.get(), F_SETLEASE, F_WRLCK) != 0) return errno == EAGAIN;
  fcntl(file.get(), F_SETLEASE, F_UNLCK);
  return false;
}

}  // namespace inkmesh::store
