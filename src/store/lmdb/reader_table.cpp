#include "store/lmdb/reader_table.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "base/descriptor.h"
#include "store/common/disk_file.h"
#include "store/common/store.h"

namespace inkmesh::store {
namespace {

/// LMDB needs 16.5 KB for 256 readers. It uses the size that the file has.
constexpr std::size_t kTableBytes = 5 * kDiskBlockBytes;
/// Where Linux has files in memory, for all programs of a machine or a container.
constexpr const char* kMemory = "/dev/shm/inkmesh-";

bool writes_in_place(const std::string& folder) {
  struct statfs info {};
  if (statfs(folder.c_str(), &info) != 0) throw_file_error(folder, "cannot be read", errno);
  switch (static_cast<unsigned long>(info.f_type) & 0xffffffffUL) {
    case 0xef53:      // ext4
    case 0x58465342:  // XFS
    case 0x01021994:  // tmpfs
    case 0x858458f6:  // ramfs
      return true;
    default:
      return false;
  }
}

/// Writes the table's blocks. Returns 0 or an errno.
int create(const std::string& path) {
  const Descriptor fd(open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0640));
  if (!fd) return errno;
  if (const int code = write_all(fd.get(), std::string(kTableBytes, '\0'), 0); code != 0) return code;
  return flush(fd.get());
}

/// The folder in memory to which a link of this class leads; empty if it is none.
std::string memory_behind(const std::string& path) {
  std::string target(256, '\0');
  const ssize_t size = readlink(path.c_str(), target.data(), target.size());
  target.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
  return target.rfind(kMemory, 0) == 0 ? target.substr(0, target.find_last_of('/')) : std::string();
}

void remove_memory(const std::string& folder) {
  for (const char* name : {"/lock.mdb", "/data.mdb"})
    unlink((folder + name).c_str());
  rmdir(folder.c_str());
}

/// Removes the folders that killed processes have left for this data.mdb.
void remove_leftovers(const std::string& data) {
  const std::filesystem::path memory = std::filesystem::path(kMemory).parent_path();
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(memory, error)) {
    const std::string folder = entry.path().string();
    if (folder.rfind(kMemory, 0) != 0) continue;
    std::error_code is_other;
    if (std::filesystem::read_symlink(folder + "/data.mdb", is_other) == data) remove_memory(folder);
  }
}

}  // namespace

ReaderTable::ReaderTable(const std::string& folder) : folder_(folder), path_(folder + "/lock.mdb") {
  const std::string left = memory_behind(path_);
  // A program that still reads must stay in the table.
  if (is_in_use()) {
    in_memory_ = left;
    return;
  }
  const bool in_place = writes_in_place(folder);
  if (!in_place || !left.empty()) remove(left);
  int code = in_place ? create(path_) : ENOSPC;
  if (code == EACCES) {  // mdb_copy makes the file when the node is stopped, perhaps as root
    remove({});
    code = create(path_);
  }
  if (code != 0 && !means_full(code)) throw_file_error(path_, "cannot be written", code);
  if (code == 0 || put_in_memory()) return;
  // Without files in memory the table is as safe as this file system allows.
  if (!in_place) code = create(path_);
  if (code != 0) throw_file_error(path_, "cannot be written", code);
}

ReaderTable::~ReaderTable() {
  if (!in_memory_.empty() && !is_in_use()) remove(in_memory_);
}

void ReaderTable::link() const {
  if (in_memory_.empty() || memory_behind(path_) == in_memory_) return;
  unlink(path_.c_str());
  static_cast<void>(symlink((in_memory_ + "/lock.mdb").c_str(), path_.c_str()));
}

/// True if another process has the table open: LMDB locks its first byte.
bool ReaderTable::is_in_use() const {
  Descriptor fd(open(path_.c_str(), O_RDWR | O_CLOEXEC));
  if (!fd && errno == EACCES) fd = Descriptor(open(path_.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd && (errno == EACCES || errno == EPERM)) throw_file_error(path_, "cannot be opened", errno);
  if (!fd) return false;
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  lock.l_len = 1;
  return fcntl(fd.get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

void ReaderTable::remove(const std::string& in_memory) const {
  unlink(path_.c_str());
  if (!in_memory.empty()) remove_memory(in_memory);
}

/// A folder of its own, because root may not open other users' files in a folder for all.
bool ReaderTable::put_in_memory() {
  const std::string data = std::filesystem::absolute(folder_).string() + "/data.mdb";
  remove_leftovers(data);
  std::string folder = std::string(kMemory) + "XXXXXX";
  if (mkdtemp(folder.data()) == nullptr) return false;
  if (create(folder + "/lock.mdb") != 0 || symlink(data.c_str(), (folder + "/data.mdb").c_str()) != 0) {
    remove(folder);
    return false;
  }
  in_memory_ = folder;
  link();
  return true;
}

}  // namespace inkmesh::store
