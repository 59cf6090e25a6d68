#include "faults.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdarg>
#include <cstring>
#include <string>

namespace inkmesh::store {

Faults faults;

FaultsEnd::~FaultsEnd() {
  faults.fdatasync_errno = 0;
  faults.fallocate_errno = 0;
  faults.mkdir_errno = 0;
  faults.write_errno = 0;
  faults.spared_writes = 0;
  faults.direct_write_errno = 0;
  faults.write_short = false;
  faults.fdatasync_waits = false;
  faults.calls_to_failure = 0;
}

namespace {

/// LMDB's table of readers can be in memory, where a full disk does not matter.
bool is_table_of_readers(int fd) {
  std::array<char, 512> target{};
  const std::string link = "/proc/self/fd/" + std::to_string(fd);
  return readlink(link.c_str(), target.data(), target.size() - 1) > 0 &&
         std::strstr(target.data(), "/lock.mdb") != nullptr;
}

/// `error`: an errno, or 0 to fail only if it is this call's turn.
bool fails(int error = 0) {
  if (faults.calls_to_failure > 0 && --faults.calls_to_failure == 0) error = EIO;
  if (error != 0) errno = error;
  return error != 0;
}

bool write_fails(int fd) {
  const int error = faults.write_errno;
  return fails(error != 0 && !is_table_of_readers(fd) && faults.spared_writes-- <= 0 ? error : 0);
}

}  // namespace
}  // namespace inkmesh::store

using inkmesh::store::fails;
using inkmesh::store::faults;
using inkmesh::store::write_fails;

extern "C" {

int fdatasync(int fd) {
  ++faults.fdatasync_calls;
  while (faults.fdatasync_waits)
    usleep(1'000);
  return fails(faults.fdatasync_errno) ? -1 : static_cast<int>(syscall(SYS_fdatasync, fd));
}

int fsync(int fd) {
  return fails() ? -1 : static_cast<int>(syscall(SYS_fsync, fd));
}

int open(const char* path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  const bool creates = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE;
  const mode_t mode = creates ? va_arg(rest, mode_t) : 0;
  va_end(rest);
  return fails() ? -1 : openat(AT_FDCWD, path, flags, mode);
}

int fallocate(int fd, int mode, off_t offset, off_t length) {
  return fails(faults.fallocate_errno) ? -1 : static_cast<int>(syscall(SYS_fallocate, fd, mode, offset, length));
}

int mkdir(const char* path, mode_t mode) noexcept {
  return fails(faults.mkdir_errno) ? -1 : mkdirat(AT_FDCWD, path, mode);
}

ssize_t pwrite(int fd, const void* bytes, size_t count, off_t offset) {
  if (write_fails(fd)) return -1;
  if (faults.direct_write_errno != 0 && (fcntl(fd, F_GETFL) & O_DIRECT) != 0 && fails(faults.direct_write_errno))
    return -1;
  return syscall(SYS_pwrite64, fd, bytes, faults.write_short ? count - 1 : count, offset);
}

ssize_t writev(int fd, const iovec* parts, int count) {
  if (write_fails(fd)) return -1;
  return syscall(SYS_writev, fd, parts, faults.write_short ? count - 1 : count);
}
}
