// A few numbers about another file of the store, with which the next start can notice damage to that file.
//
// They are written after that file was flushed, and are never flushed themselves. So they are exact after a kill, may be outdated after
// a power cut, and are never ahead. A store works without them.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>

#include "base/descriptor.h"
#include "store/common/watched_file.h"

namespace inkmesh::store {

/// Not thread-safe.
class HintFile {
 public:
  using Numbers = std::array<std::uint64_t, 4>;

  /// Opens or creates the file, and locks it. If the disk has no room for it, nothing is recorded. Throws StoreError.
  explicit HintFile(const std::string& path);

  /// All zero if the file is new or damaged.
  Numbers read() const;
  void write(const Numbers& numbers);
  /// See WatchedFile.
  void check_file() {
    watched_.check();
  }

 private:
  struct Unmap {
    void operator()(char* map) const;
  };

  const Descriptor lock_;
  const Descriptor fd_;
  WatchedFile watched_;
  /// A copy to the map saves a system call for each flush. Null until a write has given the file its size.
  std::unique_ptr<char, Unmap> map_;
};

}  // namespace inkmesh::store
