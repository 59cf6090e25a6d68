#include "cli/backup/stopped_store.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/text.h"
#include "cli/common/spool.h"
#include "cli/common/usage_error.h"
#include "inkmesh/node_state.h"
#include "model/disk_loss_entry.h"
#include "model/witnessed_entry.h"
#include "node/status/backup_record.h"
#include "store/file_repair.h"
#include "store/lmdb/lmdb_env.h"
#include "store/lmdb/map_access.h"

namespace inkmesh::cli {
namespace {

/// All that a node's start reads. The hints tell it that the other files were cut short.
constexpr std::array<const char*, 5> kReplayedFiles = {"/data.mdb", "/journal.0", "/journal.1", "/wal.hint",
                                                       "/data.hint"};

constexpr std::string_view kCopyPrefix = "inkmesh-restore-";

/// No descriptor: another command holds the lock, or the folder is not this user's own.
Descriptor lock_copy(const std::string& folder) {
  Descriptor lock(open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  struct stat about {};
  const bool is_own = lock && fstat(lock.get(), &about) == 0 && about.st_uid == geteuid();
  return is_own && flock(lock.get(), LOCK_EX | LOCK_NB) == 0 ? std::move(lock) : Descriptor();
}

/// A command that was killed leaves its copy, which no deletion would reach. A folder without files may be about to be locked.
void remove_abandoned_copies(const std::string& parent) {
  std::error_code is_gone;
  for (std::filesystem::directory_iterator entry(parent, is_gone), end; entry != end; entry.increment(is_gone)) {
    if (!starts_with(entry->path().filename().string(), kCopyPrefix)) continue;
    if (std::filesystem::is_empty(entry->path(), is_gone)) continue;
    if (const Descriptor lock = lock_copy(entry->path())) std::filesystem::remove_all(entry->path());
  }
}

/// A copy of a store's files that only this user can read.
class WorkingCopy {
 public:
  WorkingCopy(const std::string& folder, const ShowProgress& show) {
    const std::string parent = temporary_folder();
    const std::string remedy = ". Set TMPDIR to a writable folder with room for it";
    remove_abandoned_copies(parent);
    std::string name = parent + "/" + std::string(kCopyPrefix) + "XXXXXX";
    if (mkdtemp(name.data()) == nullptr)
      throw std::runtime_error("a copy of " + folder + " cannot be made in " + parent + ": " + std::strerror(errno) +
                               remedy);
    removal_.path = name;
    lock_ = lock_copy(name);
    const std::uintmax_t needed = std::filesystem::file_size(folder + kReplayedFiles.front());
    if (std::filesystem::space(name).available < needed)
      throw std::runtime_error("a copy of " + folder + " needs " + size_text(needed) + " in " + parent + remedy);
    for (const char* const file : kReplayedFiles) {
      if (std::filesystem::exists(folder + file)) copy_with_progress(folder + file, name + file, show);
    }
  }

  const std::string& path() const {
    return removal_.path;
  }

 private:
  Descriptor lock_;
  /// A member, so that it also runs if the constructor throws.
  struct Removal {
    Removal() = default;
    Removal(const Removal&) = delete;
    Removal& operator=(const Removal&) = delete;
    ~Removal() {
      std::error_code left_to_the_system;
      std::filesystem::remove_all(path, left_to_the_system);
    }
    std::string path;
  } removal_;
};

/// A shared lock, which needs no right to write. No descriptor: the folder has never been in use here.
Descriptor keep_node_away(const std::string& folder) {
  Descriptor lock(open((folder + "/inkmesh.lock").c_str(), O_RDONLY | O_CLOEXEC));
  if (lock && flock(lock.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    throw UsageError(folder + " is the store of a node that runs. Stop that node first");
  return lock;
}

bool is_intact(store::StoreFile& file, const ShowProgress& show) {
  try {
    file.check([](const StrokePtr&) {}, [&show](double done) { show(done, "checking"); });
    return true;
  } catch (const store::FileDamaged&) {
    return false;
  }
}

StoreFacts facts_in(std::map<std::string, std::string> meta) {
  // The store marks itself when it is opened as a copy, which says nothing about the node that wrote it.
  if (meta[kCompleteMark] == name_of(ResyncReason::copied)) meta.erase(kCompleteMark);
  const NodeState state = load_state(meta);
  const DiskLoss loss = core::decode_loss(meta[core::kDiskLossEntry]);
  const bool has_resynced = state.complete_for != 0 || state.resync_reason == ResyncReason::other_list;
  return {{},
          has_resynced && (loss.since_us == 0 || loss.is_resolved),
          node::BackupRecord::decode(meta[node::BackupRecord::kEntry]).time_s * 1'000'000};
}

}  // namespace

void copy_with_progress(const std::string& from, const std::string& to, const ShowProgress& show) {
  std::ifstream source(from, std::ios::binary);
  std::ofstream target(to, std::ios::binary);
  const std::uintmax_t bytes = std::filesystem::file_size(from);
  std::vector<char> part(std::size_t{1} << 20);
  for (std::uintmax_t done = 0; done < bytes; done += part.size()) {
    show(static_cast<double>(done) / static_cast<double>(bytes), "copying " + size_text(bytes));
    const auto size = static_cast<std::streamsize>(std::min<std::uintmax_t>(part.size(), bytes - done));
    if (!source.read(part.data(), size)) throw std::runtime_error(from + " cannot be read: " + std::strerror(errno));
    if (!target.write(part.data(), size).flush())
      throw std::runtime_error(to + " cannot be written: " + std::strerror(errno));
  }
}

StoppedStore::StoppedStore(const std::string& folder, Console& console, const ShowProgress& show) {
  const bool has_journal = std::filesystem::exists(folder + "/journal.0");
  if (has_journal) lock_ = keep_node_away(folder);
  backup_.emplace(folder, BackupFolder::Use::read, console);
  if (!has_journal && open_intact_backup(show)) return;
  // The open file outlives its folder, so a kill leaves nothing behind from here on.
  const WorkingCopy copy(folder, show);
  try {
    prepare(copy.path(), {}, show);
  } catch (const store::StoreError& error) {
    throw std::runtime_error(folder + " cannot be read. In its copy: " + without_remedy(error.what(), copy.path()));
  }
}

StoppedStore::StoppedStore(const std::string& folder, const NodeId& node, const ShowProgress& show) {
  keep_node_away(folder);
  prepare(folder, node, show);
}

bool StoppedStore::open_intact_backup(const ShowProgress& show) {
  try {
    if (file_.emplace(backup_->data_path()).owner() != store::kBackupOwner) return false;
    manifest_ = backup_->manifest();
    cluster_ = manifest_->cluster;
    is_damaged_ = !is_intact(*file_, show);
  } catch (const store::FileDamaged&) {
    is_damaged_ = true;
  }
  return !is_damaged_;
}

/// Brings all strokes into data.mdb, repairs that file if it is damaged, and opens it. `node`: empty for a copy.
void StoppedStore::prepare(const std::string& folder, const NodeId& node, const ShowProgress& show) {
  const std::string path = folder + "/data.mdb";
  constexpr std::uint64_t journal_bytes_max = std::uint64_t{1} << 30;
  store::LmdbSettings settings{folder, (2 * std::filesystem::file_size(path) >> 20U << 20U) + journal_bytes_max, node};
  settings.on_indexing = [&show](unsigned percent) { show(percent / 100.0, "indexing"); };
  for (bool is_checked = is_damaged_;; is_checked = is_damaged_ = true) {
    file_.reset();
    if (is_damaged_) store::mark_damaged(folder.c_str());
    {
      const store::OpenedStore opened = store::open_repaired_store(settings, [&show](const store::RewriteProgress&) {
        show(-1, "saving what is intact");
        return true;
      });
      if (!opened.store->await_tables(monotonic_ms()))
        throw store::StoreError("the disk of " + folder + " has no room for the strokes of the write-ahead log");
      is_damaged_ = is_damaged_ || opened.is_repaired || opened.store->wal_damaged();
      std::map<std::string, std::string> meta = opened.store->meta();
      if (!meta[kManifestEntry].empty()) manifest_ = decode_manifest(meta[kManifestEntry]);
      cluster_ = manifest_ ? manifest_->cluster : load_state(meta).cluster.value;
      facts_ = facts_in(meta);
    }
    Descriptor lock = store::lock_folder(folder);
    if (!is_intact(file_.emplace(path), show) && !is_checked) continue;
    facts_.node = file_->owner();
    if (!node.empty()) lock_ = std::move(lock);
    return;
  }
}

std::uint64_t StoppedStore::count() const {
  return file_->logs();
}

std::vector<StoredHead> StoppedStore::heads_after(const Channel& channel, const Origin& origin, std::size_t max) {
  return file_->heads_after(channel, origin, max);
}

void StoppedStore::read(const StoredHead& log, const std::function<bool(const StrokePtr&)>& visit) {
  file_->read_records(log.channel, log.origin, visit);
}

void StoppedStore::read_history(const StoredHead& log, const std::function<void(const AgedStroke&)>& visit) {
  constexpr TimeUs minute_us = 60'000'000;
  // A backup counts its time from 1970.
  const std::uint64_t now =
      core::witnessed_minutes_in(file_->meta(core::kWitnessedEntry)).value_or(wall_us() / minute_us);
  file_->read_history(log.channel, log.origin, [&](const StrokePtr& stroke, std::uint64_t removed_at) {
    visit({stroke, now - std::min(now, removed_at)});
  });
}

}  // namespace inkmesh::cli
