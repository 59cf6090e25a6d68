#include "store/erase_store.h"

#include <filesystem>
#include <system_error>

#include "store/common/disk_file.h"
#include "store/lmdb/copy_folder.h"

namespace inkmesh::store {
namespace {

void erase_file(const std::filesystem::path& path, bool follows_link) {
  std::error_code error;
  if (follows_link && std::filesystem::is_symlink(path) && std::filesystem::exists(path))
    std::filesystem::remove(std::filesystem::canonical(path), error);
  if (!error) std::filesystem::remove(path, error);
  if (error) throw_file_error(path, "cannot be deleted", error.value());
}

}  // namespace

void erase_store(const std::string& folder) {
  remove_copy(folder);
  // lock.mdb may be a link that was copied from a running node.
  for (const char* const name : {"/wal.hint", "/data.hint", "/old_list.yaml", "/damaged", "/lock.mdb"})
    erase_file(folder + name, false);
  for (const char* const name : {"/journal.0", "/journal.1", "/data.mdb"})
    erase_file(folder + name, true);
  erase_file(folder + "/inkmesh.lock", false);
  flush_names(folder);
  std::error_code has_other_files;
  std::filesystem::remove(folder, has_other_files);
}

}  // namespace inkmesh::store
