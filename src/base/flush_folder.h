// Brings the names of a folder's files to the disk: without that, a new or renamed file may be gone after a power cut.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <string>

#include "base/descriptor.h"

namespace inkmesh {

/// Returns 0, or the errno of the failure.
[[nodiscard]] inline int flush_folder(const std::string& folder) {
  const Descriptor fd(open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  // Some file systems have no fsync for folders. They do not need it.
  return fd && (fsync(fd.get()) == 0 || errno == EINVAL) ? 0 : errno;
}

}  // namespace inkmesh
