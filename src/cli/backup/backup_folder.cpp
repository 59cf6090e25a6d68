#include "cli/backup/backup_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <deque>
#include <filesystem>
#include <thread>
#include <utility>

#include "base/clock.h"
#include "base/flush_folder.h"
#include "base/network_file_system.h"
#include "base/printable.h"
#include "base/timer_scale.h"
#include "cli/common/mounts.h"
#include "cli/common/usage_error.h"
#include "store/common/hint_file.h"
#include "store/lmdb/lmdb_store.h"
#include "store/lmdb/map_access.h"

namespace inkmesh::cli {
namespace {

constexpr std::chrono::seconds kRunSilentMax{60};

/// Of the folder and its files, which may come and go meanwhile.
std::filesystem::file_time_type last_change_in(const std::string& folder) {
  std::error_code is_gone;
  auto last = std::filesystem::last_write_time(folder, is_gone);
  for (std::filesystem::directory_iterator file(folder, is_gone), end; file != end; file.increment(is_gone))
    last = std::max(last, file->last_write_time(is_gone));
  return last;
}

/// For a folder without a store, such as the parent of a backup, or the target into which restic has unpacked one.
std::string hint_for_folder(const std::filesystem::path& folder) {
  constexpr unsigned entries_max = 1000;
  std::error_code is_unreadable;
  if (std::filesystem::exists(folder / "snapshots", is_unreadable) &&
      std::filesystem::exists(folder / "keys", is_unreadable))
    return ". It is a repository of restic: unpack a generation with `restic restore` first";
  unsigned entries = 0;
  // Level by level, because restic's repository beside a backup has many files.
  for (std::deque<std::filesystem::path> open{folder}; !open.empty() && entries < entries_max; open.pop_front()) {
    for (std::filesystem::directory_iterator entry(open.front(), is_unreadable), end;
         entry != end && ++entries < entries_max; entry.increment(is_unreadable)) {
      if (std::filesystem::exists(entry->path() / "data.mdb", is_unreadable))
        return ". Did you mean " + printable(entry->path().string()) + "?";
      if (entry->is_directory(is_unreadable)) open.push_back(entry->path());
    }
  }
  return {};
}

/// The mount point of a volume usually belongs to root.
UsageError folder_refusal(const std::string& path, const char* what, int error) {
  const std::string user = std::to_string(geteuid());
  std::string text = path + what + std::strerror(error);
  if (error != EACCES && error != EPERM) return UsageError(text);
  if (::access(path.c_str(), W_OK | X_OK) == 0)
    return UsageError(text + ". Name a folder inside it, such as " +
                      (std::filesystem::path(path) / "inkmesh").string());
  if (::access(path.c_str(), F_OK) == 0)
    return UsageError(text + ". Run the command as the folder's owner, or give it to this user: chown " + user + " " +
                      path + " (for a container, on the host's folder)");
  return UsageError(text + ". Let root create it for this user: install -d -o " + user + " " + path);
}

}  // namespace

void require_written(const store::WriteOutcome& outcome) {
  if (outcome.result == store::WriteResult::full) throw BackupDiskFull();
  if (outcome.result != store::WriteResult::ok) throw store::StoreError(outcome.detail);
}

std::string without_remedy(const std::string& message, const std::string& folder) {
  const std::size_t folder_at = message.find(folder);
  return message.substr(0, message.find(". ", folder_at == std::string::npos ? 0 : folder_at + folder.size()));
}

BackupFolder::BackupFolder(std::string path, Use use, Console& console, std::optional<std::uint64_t> wait_max_s)
    : path_(std::move(path)), wait_max_s_(wait_max_s) {
  const auto refusal = [&](const char* what, int error) {
    return use == Use::update ? folder_refusal(path_, what, error) : UsageError(path_ + what + std::strerror(error));
  };
  if (use == Use::update) require_mounted(path_);
  // A missing parent often means that the backup's disk is not mounted.
  const bool is_new = use == Use::update && mkdir(path_.c_str(), S_IRWXU) == 0;
  if (use == Use::update && !is_new && errno != EEXIST) throw refusal(" cannot be created: ", errno);
  lock_ = Descriptor(open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock_) throw refusal(": expected the folder of a backup: ", errno);
  // Where a file system has no locks, nobody can update the backup either.
  const int mode = use == Use::read ? LOCK_SH : LOCK_EX;
  if (flock(lock_.get(), mode | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    console.say("waiting for another command that uses " + path_);
    wait_for_lock(lock_, mode);
  }
  if (use == Use::update) {
    try {
      prepare_update();
    } catch (const UsageError&) {
      if (is_new) rmdir(path_.c_str());
      throw;
    }
  } else if (!has_file()) {
    throw UsageError(path_ + " is not a backup of inkmesh: it has no file data.mdb" + hint_for_folder(path_));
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
  wait_for_lock(data_lock_, LOCK_SH);
}

void BackupFolder::wait_for_lock(const Descriptor& file, int mode) const {
  const auto began = std::chrono::steady_clock::now();
  auto alive_at = began;
  auto last_change = last_change_in(path_);
  while (flock(file.get(), wait_max_s_ ? mode | LOCK_NB : mode) != 0) {
    if (errno != EWOULDBLOCK || !wait_max_s_) throw UsageError(path_ + " cannot be locked: " + std::strerror(errno));
    const auto now = std::chrono::steady_clock::now();
    if (const auto change = last_change_in(path_); std::exchange(last_change, change) != change) alive_at = now;
    const bool is_silent = now - alive_at > scaled(kRunSilentMax);
    if (is_silent || now - began > std::chrono::seconds(static_cast<std::int64_t>(*wait_max_s_))) {
      throw BackupHangs(
          "the command that uses " + path_ +
          (is_silent ? " hangs: it has done nothing for a minute" : " has run for longer than --max-age") +
          ". Check its log, end it, and run the backup again");
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

void BackupFolder::note_progress() {
  // A failure only makes a waiting check give up too early.
  if (const std::int64_t now_s = wall_s(); std::exchange(noted_progress_s_, now_s) != now_s)
    static_cast<void>(futimens(lock_.get(), nullptr));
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

std::unique_ptr<store::TableStore> BackupFolder::open_store() {
  if (has_file()) file();
  file_.reset();
  if (store::is_marked_damaged(path_)) throw store::FileDamaged("damaged, as an earlier run has found");
  umask(S_IRWXG | S_IRWXO);
  if (fchmod(lock_.get(), S_IRWXU) != 0) throw folder_refusal(path_, " cannot be closed to other users: ", errno);
  // Before data.mdb, because an empty hint is how prepare_update() recognizes a first run that was killed.
  if (!has_file()) const store::HintFile created(path_ + "/data.hint");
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
  const bool is_damaged = dynamic_cast<const store::FileDamaged*>(&error) != nullptr;
  if (is_damaged && !has_header()) {
    return data_path() +
           " holds no backup: either the first run was interrupted, or the file was emptied later. Move the folder "
           "aside, and back up again. If the cluster is lost, use an older generation";
  }
  const std::string text = printable(error.what());
  const std::string remedy =
      ". Check the disk, and back up into a new folder. If the cluster is lost, use an older generation, or let "
      "`inkmesh restore` save what is intact";
  if (is_damaged) return data_path() + " is " + text + remedy;
  return without_remedy(text, path_) + (store::is_marked_damaged(path_) ? remedy : "");
}

}  // namespace inkmesh::cli
