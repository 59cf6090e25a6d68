#include "faults.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <array>
#include <cerrno>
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
}

namespace {

/// LMDB's table of readers can be in memory, where a full disk does not matter.
bool is_table_of_readers(int fd) {
  std::array<char, 512> target{};
  const std::string link = "/proc/self/fd/" + std::to_string(fd);
  return readlink(link.c_str(), target.data(), target.size() - 1) > 0 &&
         std::strstr(target.data(), "/lock.mdb") != nullptr;
}

bool fails(const std::atomic<int>& with) {
  const int error = with;
  if (error != 0) errno = error;
  return error != 0;
}

bool write_fails(int fd) {
  return faults.write_errno != 0 && !is_table_of_readers(fd) && faults.spared_writes-- <= 0 &&
         fails(faults.write_errno);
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
