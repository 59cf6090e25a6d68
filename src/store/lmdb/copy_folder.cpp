#include "store/lmdb/copy_folder.h"

#include <filesystem>
#include <system_error>

#include "store/common/disk_file.h"
#include "store/common/store.h"
#include "store/lmdb/reader_table.h"

namespace inkmesh::store {

std::string folder_of_copy(const std::string& folder) {
  return folder + "/data.new";
}

std::string no_room_for_rewrite(std::uint64_t needed_bytes, int error) {
  const std::string size = std::to_string((needed_bytes >> 20U) + 1) + " MiB";
  // With a quota, `df` still shows free space.
  const std::string remedy =
      error == EDQUOT ? " (quota exceeded). Free space or raise the quota by " + size : ". Free " + size + " on it";
  return "the disk has no space for the new file" + remedy + ", and wait up to an hour or restart the node.";
}

void remove_copy(const std::string& folder) {
  std::error_code error;
  if (std::filesystem::is_directory(std::filesystem::symlink_status(folder_of_copy(folder), error))) {
    // A copy has no write-ahead log.
    if (std::filesystem::exists(folder_of_copy(folder) + "/journal.0", error)) {
      throw StoreError("store folder " + folder_of_copy(folder) +
                       " has the store of another node, but this node needs " +
                       "that name for its temporary files. Give each node a storage.path outside that of the other.");
    }
    remove_reader_tables(folder_of_copy(folder));
  }
  std::filesystem::remove_all(folder_of_copy(folder), error);
  if (error) {
    throw StoreError("store folder " + folder_of_copy(folder) + ": cannot be removed: " + error.message() +
                     ". Remove it, and start the node again.");
  }
}

std::string replace_file(const std::string& folder) {
  std::error_code error;
  // LMDB's table of readers has the number of the old file's last commit. LMDB creates it again.
  std::filesystem::remove(folder + "/lock.mdb", error);
  if (!error) std::filesystem::rename(folder_of_copy(folder) + "/data.mdb", folder + "/data.mdb", error);
  if (means_full(error.value())) return no_room_for_rewrite(0, error.value());
  if (error) return "the new file cannot replace data.mdb: " + error.message() + ".";
  flush_names(folder);
  return {};
}

}  // namespace inkmesh::store
