#include "cli/backup/backup_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include "base/flush_folder.h"
#include "base/network_file_system.h"
#include "base/printable.h"
#include "cli/common/usage_error.h"
#include "store/common/hint_file.h"
#include "store/lmdb/lmdb_store.h"
#include "store/lmdb/map_access.h"

namespace inkmesh::cli {

void require_written(const store::WriteOutcome& outcome) {
  if (outcome.result == store::WriteResult::full) throw BackupDiskFull();
  if (outcome.result != store::WriteResult::ok) throw store::StoreError(outcome.detail);
}

std::string without_remedy(const std::string& message, const std::string& folder) {
  const std::size_t folder_at = message.find(folder);
  return message.substr(0, message.find(". ", folder_at == std::string::npos ? 0 : folder_at + folder.size()));
}

BackupFolder::BackupFolder(std::string path, Use use, Console& console) : path_(std::move(path)) {
  const auto refusal = [this](const char* what, int error) { return UsageError(path_ + what + std::strerror(error)); };
  // A missing parent often means that the backup's disk is not mounted.
  if (use == Use::update && mkdir(path_.c_str(), S_IRWXU) != 0 && errno != EEXIST)
    throw refusal(" cannot be created: ", errno);
  lock_ = Descriptor(open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock_) throw refusal(": expected the folder of a backup: ", errno);
  // Where a file system has no locks, nobody can update the backup either.
  const int mode = use == Use::read ? LOCK_SH : LOCK_EX;
  if (flock(lock_.get(), mode | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    console.say("waiting for another command that uses " + path_);
    if (flock(lock_.get(), mode) != 0) throw refusal(" cannot be locked: ", errno);
  }
  if (use == Use::update) {
    prepare_update();
  } else if (!has_file()) {
    throw UsageError(path_ + " is not a backup of inkmesh: it has no file data.mdb");
  } else {
    wait_for_writer(console);
  }
}

/// The writer may be a node, which does not lock the folder itself, or a backup into another folder that has a link to the same file.
void BackupFolder::wait_for_writer(Console& console) {
  data_lock_ = Descriptor(open(data_path().c_str(), O_RDONLY | O_CLOEXEC));
  // file() reports a file that cannot be opened.
  if (!data_lock_ || flock(data_lock_.get(), LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK) return;
  try {
    file();  // refuses the store of a node, whose lock would never end
  } catch (const store::FileDamaged&) {
    throw UsageError(data_path() + " is being written by another process, so it cannot be read as a backup now");
  }
  file_.reset();
  console.say("waiting for another command that writes to " + data_path());
  if (flock(data_lock_.get(), LOCK_SH) != 0) throw UsageError(path_ + " cannot be locked: " + std::strerror(errno));
}

bool BackupFolder::has_file() const {
  return std::filesystem::is_regular_file(data_path());
}

bool BackupFolder::has_header() const {
  constexpr std::uintmax_t header_bytes = 8192;
  return has_file() && std::filesystem::file_size(data_path()) >= header_bytes;
}

void BackupFolder::prepare_update() const {
  struct statfs disk {};
  const char* const remote =
      fstatfs(lock_.get(), &disk) == 0 ? network_file_system(static_cast<unsigned long>(disk.f_type)) : nullptr;
  if (remote != nullptr) {
    throw UsageError(
        path_ + " is on a network file system (" + remote +
        "), where memory-mapped files lose data. Back up to a local disk, and copy that folder afterwards");
  }
  if (struct stat file{}; stat(data_path().c_str(), &file) == 0 && file.st_uid != geteuid())
    throw UsageError(
        path_ + " belongs to another user, who could not read the files of this run. Run the command as that user");
  if (has_header()) return;
  // A first run that was killed, or had no space, may have left the store's own files.
  for (const auto& entry : std::filesystem::directory_iterator(path_)) {
    const std::string name = entry.path().filename();
    if (name != "lost+found" && name != "inkmesh.lock" && name != "lock.mdb" && name != "data.hint" &&
        name != "data.mdb")
      throw UsageError(path_ + " is neither empty nor a backup of inkmesh: it contains " + printable(name) +
                       ". Name a new folder");
  }
  const std::string hint = path_ + "/data.hint";
  const bool has_hint = std::filesystem::exists(hint);
  if (has_hint && store::HintFile(hint).read() != store::HintFile::Numbers())
    throw std::runtime_error(
        data_path() + " was deleted or emptied, so the backup is lost. Find out why, and back up into a new folder");
  if (has_hint) std::filesystem::remove(data_path());
}

store::StoreFile& BackupFolder::file() {
  if (!file_) file_.emplace(data_path());
  const std::string owner = file_->owner();
  if (owner != store::kBackupOwner && !file_->is_new()) {
    throw UsageError(path_ + " was not written by `inkmesh backup`, and was left as it is" +
                     (valid_node_id(owner) ? ": it is the store of node " + owner +
                                                 ". `inkmesh restore FOLDER URL` merges it into a running cluster"
                                           : ""));
  }
  if (file_->has_newer_format() || !decode_manifest(file_->meta(kManifestEntry)))
    throw UsageError(path_ + " was written by a newer release of inkmesh. Use that release");
  return *file_;
}

Manifest BackupFolder::manifest() {
  return has_file() ? decode_manifest(file().meta(kManifestEntry)).value() : Manifest();
}

std::unique_ptr<store::Store> BackupFolder::open_store() {
  if (has_file()) file();
  file_.reset();
  if (store::is_marked_damaged(path_)) throw store::FileDamaged("damaged, as an earlier run has found");
  umask(S_IRWXG | S_IRWXO);
  if (fchmod(lock_.get(), S_IRWXU) != 0)
    throw UsageError(path_ + " cannot be closed to other users: " + std::strerror(errno));
  // Only the disk limits a backup.
  store::LmdbSettings settings{path_, std::filesystem::space(path_).capacity >> 20U << 20U, store::kBackupOwner};
  settings.reads_ahead = false;  // a run starts with a cold page cache, and needs a few scattered pages for each change
  auto opened = store::open_lmdb_store(settings);
  if (!opened->usage().has_index) throw BackupDiskFull();
  for (const std::string& folder : {path_, path_ + "/.."}) {
    if (const int error = flush_folder(folder); error != 0 && error != EACCES)
      throw std::runtime_error(folder + " cannot be flushed to its disk: " + std::strerror(error));
  }
  return opened;
}

std::string BackupFolder::explain(const store::StoreError& error) const {
  const std::string text = printable(error.what());
  const std::string remedy =
      ". Check the disk, and back up into a new folder. If the cluster is lost, use an older generation" +
      std::string(has_header() ? ", or let `inkmesh restore` save what is intact" : "");
  if (dynamic_cast<const store::FileDamaged*>(&error) != nullptr) return data_path() + " is " + text + remedy;
  return without_remedy(text, path_) + (store::is_marked_damaged(path_) ? remedy : "");
}

}  // namespace inkmesh::cli
