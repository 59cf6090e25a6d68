#include "store/lmdb/reader_table.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include "base/text.h"
#include "store/common/disk_file.h"
#include "store/common/file_lock.h"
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
  const Descriptor fd(open(path.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0640));
  if (!fd) return errno;
  if (const int code = write_all(fd.get(), std::string(kTableBytes, '\0'), 0); code != 0) return code;
  return flush(fd.get());
}

/// True for a file that no other folder has.
bool is_unshared(const std::string& path) {
  struct stat file {};
  return lstat(path.c_str(), &file) == 0 && S_ISREG(file.st_mode) && file.st_nlink == 1;
}

/// True if another process has the table open: LMDB locks its first byte.
bool is_in_use(const std::string& table) {
  const Descriptor fd(open(table.c_str(), O_RDONLY | O_CLOEXEC));
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  lock.l_len = 1;
  return fd && fcntl(fd.get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

/// The folder in memory to which lock.mdb leads; empty if it is no such link.
std::string memory_behind(const Descriptor& folder) {
  std::string target(256, '\0');
  const ssize_t size = readlinkat(folder.get(), "lock.mdb", target.data(), target.size());
  target.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
  return starts_with(target, kMemory) ? target.substr(0, target.find_last_of('/')) : std::string();
}

/// How the folders in memory of this store's folder begin; empty if that is missing.
std::string memory_prefix(const std::string& folder) {
  struct stat info {};
  if (stat(folder.c_str(), &info) != 0) return {};
  return kMemory + std::to_string(info.st_dev) + "-" + std::to_string(info.st_ino) + "-";
}

/// Every user can make files in /dev/shm.
bool is_of_this_user(const std::string& memory) {
  struct stat info {};
  return lstat(memory.c_str(), &info) == 0 && S_ISDIR(info.st_mode) && info.st_uid == geteuid();
}

bool is_named_after(const std::string& prefix, const std::string& memory) {
  return !prefix.empty() && starts_with(memory, prefix) && is_of_this_user(memory);
}

/// The folders of 1.0.0 also have a link data.mdb.
void remove_memory(const std::string& memory) {
  for (const char* name : {"/lock.mdb", "/data.mdb", "/store/lock.mdb", "/store/data.mdb", "/store", ""})
    std::remove((memory + name).c_str());
}

}  // namespace

ReaderTable::ReaderTable(const std::string& folder, const Descriptor& data)
    : folder_(folder),
      path_(folder + "/lock.mdb"),
      opened_folder_(open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)) {
  if (!opened_folder_) throw_file_error(folder, "cannot be opened", errno);
  const std::string left = memory_behind(opened_folder_);
  if (!is_unshared(path_) && !is_named_after(memory_prefix(folder), left)) {
    require_no_reader(left, data);
  } else if (access(path_.c_str(), R_OK) != 0 && errno == EACCES) {
    throw_file_error(path_, "cannot be opened", EACCES);
  } else if (is_in_use(path_)) {
    in_memory_ = left;  // a program that still reads must stay in the table
    return;
  }
  const bool in_place = writes_in_place(folder);
  int code = in_place ? put_in_folder() : ENOSPC;
  if (code != 0 && !means_full(code)) throw_file_error(path_, "cannot be written", code);
  if (code != 0 || !left.empty()) remove_reader_tables(folder);
  if (code == 0 || put_in_memory()) return;
  // Without files in memory the table is as safe as this file system allows.
  if (!in_place) code = put_in_folder();
  if (code != 0) throw_file_error(path_, "cannot be written", code);
}

ReaderTable::~ReaderTable() {
  if (!is_in_memory() || is_in_use(in_memory_ + "/lock.mdb")) return;
  if (memory_behind(opened_folder_) == in_memory_) unlinkat(opened_folder_.get(), "lock.mdb", 0);
  remove_memory(in_memory_);
}

std::string ReaderTable::folder() const {
  return is_in_memory() ? in_memory_ + "/store" : folder_;
}

void ReaderTable::link() const {
  if (!is_in_memory() || memory_behind(opened_folder_) == in_memory_) return;
  unlinkat(opened_folder_.get(), "lock.mdb", 0);
  static_cast<void>(symlinkat((in_memory_ + "/lock.mdb").c_str(), opened_folder_.get(), "lock.mdb"));
}

/// For a table that may be another store's. This process must not share it, and with a new table it would overwrite a reader's pages.
void ReaderTable::require_no_reader(const std::string& left, const Descriptor& data) const {
  if (!left.empty() || !is_open_elsewhere(data) || !is_in_use(path_)) return;
  throw StoreError("store folder " + folder_ +
                   ": another program, such as mdb_copy, is reading data.mdb, and would get a damaged copy. Start the "
                   "node again when it has ended.");
}

/// Returns 0 or an errno.
int ReaderTable::put_in_folder() const {
  if (is_unshared(path_)) {
    // mdb_copy makes the file when the node is stopped, perhaps as root.
    if (const int code = create(path_); code != EACCES) return code;
  }
  return unlink(path_.c_str()) == 0 || errno == ENOENT ? create(path_) : errno;
}

/// A folder of its own, because root may not open other users' files in a folder for all.
bool ReaderTable::put_in_memory() {
  std::string memory = memory_prefix(folder_) + "XXXXXX";
  if (!starts_with(memory, kMemory) || mkdtemp(memory.data()) == nullptr) return false;
  const auto add_link = [&memory](const char* name, const std::string& target) {
    return symlink(target.c_str(), (memory + name).c_str()) == 0;
  };
  if (create(memory + "/lock.mdb") != 0 || mkdir((memory + "/store").c_str(), S_IRWXU) != 0 ||
      !add_link("/store/lock.mdb", "../lock.mdb") ||
      !add_link("/store/data.mdb", std::filesystem::absolute(folder_).string() + "/data.mdb")) {
    remove_memory(memory);
    return false;
  }
  in_memory_ = memory;
  link();
  return true;
}

void remove_reader_tables(const std::string& folder) {
  const std::string prefix = memory_prefix(folder);
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(std::filesystem::path(kMemory).parent_path(), error)) {
    const std::string memory = entry.path().string();
    if (is_named_after(prefix, memory) && !is_in_use(memory + "/lock.mdb")) remove_memory(memory);
  }
}

}  // namespace inkmesh::store
