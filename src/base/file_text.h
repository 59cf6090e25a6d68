// The content of a small file that may be missing.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <string>

#include "base/descriptor.h"

namespace inkmesh {

/// Empty if the file cannot be read. The loop reads /proc ten times a second, and a stream would take several times as long.
inline std::string file_text(const std::string& path) {
  const Descriptor opened(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string text;
  std::array<char, 4096> part;
  for (ssize_t got = 0; opened && (got = read(opened.get(), part.data(), part.size())) > 0;)
    text.append(part.data(), static_cast<std::size_t>(got));
  return text;
}

}  // namespace inkmesh
