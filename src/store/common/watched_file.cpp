#include "store/common/watched_file.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "store/common/disk_file.h"
#include "store/common/store.h"

namespace inkmesh::store {
namespace {

struct stat file_at(const std::string& path) {
  struct stat file {};
  if (stat(path.c_str(), &file) == 0) return file;
  if (errno == ENOENT || errno == ENOTDIR) throw_file_changed(path, "was deleted, moved or unmounted");
  throw_file_error(path, "cannot be read", errno);
}

}  // namespace

WatchedFile::WatchedFile(std::string path) : path_(std::move(path)), known_(file_at(path_)) {}

void WatchedFile::check() {
  if (path_.empty()) return;
  const struct stat now = file_at(path_);
  if (now.st_dev != known_.st_dev || now.st_ino != known_.st_ino)
    throw_file_changed(path_, "was replaced by another file");
  if (now.st_size < known_.st_size) throw_file_changed(path_, "was cut short");
  known_ = now;
}

void WatchedFile::note_size(std::uint64_t bytes) {
  known_.st_size = std::max(known_.st_size, static_cast<off_t>(bytes));
}

void throw_file_changed(const std::string& path, const std::string& change) {
  throw StoreError(
      "store " + path + " " + change +
      " while the node was running, so the node cannot confirm strokes. If files were moved or unmounted, put them "
      "back. Then start the node again: it gets what is missing from its peers.");
}

}  // namespace inkmesh::store
