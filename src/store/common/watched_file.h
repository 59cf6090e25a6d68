// An open descriptor keeps working after its file was deleted, replaced or unmounted. Writes then succeed, but the next start does
// not find them. So a running store compares its files with those at their paths.
#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <string>

namespace inkmesh::store {

/// A file that this process keeps open. Not thread-safe.
class WatchedFile {
 public:
  /// Watches nothing.
  WatchedFile() = default;
  /// Call it right after opening the file. Throws StoreError.
  explicit WatchedFile(std::string path);

  /// Throws StoreError if the path leads to no file or another file, or if the file is shorter than it was.
  void check();
  /// The file has reached this size.
  void note_size(std::uint64_t bytes);
  /// This process has shortened the file to this size.
  void note_cut(std::uint64_t bytes) {
    known_.st_size = static_cast<off_t>(bytes);
  }
  std::uint64_t inode() const {
    return known_.st_ino;
  }

 private:
  std::string path_;
  struct stat known_ {};
};

/// Throws a StoreError with the remedy. `change`: such as "was cut short".
[[noreturn]] void throw_file_changed(const std::string& path, const std::string& change);

}  // namespace inkmesh::store
