// Writes a file so that it appears whole or not at all, also after a power cut.
#pragma once

#include <fcntl.h>
#include <sys/types.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>

#include "base/descriptor.h"

namespace inkmesh {

/// fdatasync(), again after a signal. Returns 0 or an errno.
inline int flush(int fd) {
  int code = 0;
  do {
    code = fdatasync(fd) == 0 ? 0 : errno;
  } while (code == EINTR);
  return code;
}

/// pwrite() of all bytes. Returns 0 or an errno.
inline int write_all(int fd, std::string_view bytes, std::uint64_t offset) {
  while (!bytes.empty()) {
    const ssize_t written = pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return errno;
    if (written == 0) return EIO;
    bytes.remove_prefix(static_cast<std::size_t>(written));
    offset += static_cast<std::size_t>(written);
  }
  return 0;
}

/// `fill(fd)` writes the contents. It and this function return 0 or an errno, and after an error the old file is unchanged. The new one
/// is durable once the caller has flushed its folder.
template <typename Fill>
[[nodiscard]] int write_whole_file(const std::string& path, mode_t mode, Fill&& fill) {
  const std::string draft = path + ".new";
  unlink(draft.c_str());  // a leftover may be a link to another file
  const Descriptor file(open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
  if (!file) return errno;
  int code = fill(file.get());
  if (code == 0) code = flush(file.get());
  if (code == 0 && std::rename(draft.c_str(), path.c_str()) != 0) code = errno;
  if (code != 0) unlink(draft.c_str());
  return code;
}

}  // namespace inkmesh
