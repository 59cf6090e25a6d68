// inkmesh restore FOLDER --node ID: makes a node's store from a backup. Its peers then see a store that was copied.
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/cluster_config.h"
#include "cli/backup/backup_folder.h"
#include "cli/backup/stopped_store.h"
#include "cli/common/commands.h"
#include "cli/common/mounts.h"
#include "cli/common/own_cluster.h"
#include "cli/common/target.h"
#include "cli/common/usage_error.h"
#include "config/config_yaml.h"
#include "inkmesh/node_state.h"
#include "model/witnessed_entry.h"
#include "store/common/disk_file.h"
#include "store/file_repair.h"
#include "store/lmdb/map_access.h"

namespace inkmesh::cli {
namespace {

namespace fs = std::filesystem;

/// The store is made here and then moved. A node does not start while this folder exists, so a restore that fails leaves it behind, but
/// empty: the node would otherwise start without its data. A restore that is refused withdraws it.
class StagingFolder {
 public:
  explicit StagingFolder(const std::string& store_folder) : path(store_folder + store::kRestoringFolder) {
    if (fs::is_symlink(path)) fs::remove(path);  // it would lead the next steps into another folder
    for (fs::path folder = path; !folder.empty() && !fs::exists(fs::symlink_status(folder));
         folder = folder.parent_path())
      created_.push_back(folder);
    fs::create_directories(path);
    lock_ = Descriptor(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!lock_ || flock(lock_.get(), LOCK_EX | LOCK_NB) != 0) {
      throw std::runtime_error(errno == EWOULDBLOCK
                                   ? "another `inkmesh restore` is writing to " + store_folder + ". Wait for it"
                                   : path + " cannot be locked: " + std::strerror(errno));
    }
    fs::permissions(path, fs::perms::owner_all);
    for (const auto& entry : fs::directory_iterator(path))
      fs::remove_all(entry);
    store::flush_names(store_folder);
  }
  ~StagingFolder() {
    std::error_code left_for_next_run;
    for (fs::directory_iterator entry(path, left_for_next_run), end; entry != end; entry.increment(left_for_next_run))
      fs::remove_all(*entry, left_for_next_run);
  }
  StagingFolder(const StagingFolder&) = delete;
  StagingFolder& operator=(const StagingFolder&) = delete;

  /// Removes the folders that this command has created, unless a node has written to them.
  void withdraw() const {
    if (created_.empty()) return;
    fs::remove_all(path);
    std::error_code is_in_use;
    for (const fs::path& folder : created_)
      fs::remove(folder, is_in_use);
  }

  const std::string path;

 private:
  std::vector<fs::path> created_;  ///< from the innermost one on
  Descriptor lock_;
};

void require_no_store(const std::string& folder) {
  for (const char* const name : {"/data.mdb", "/journal.0", "/journal.1"}) {
    if (fs::exists(folder + name))
      throw UsageError(
          folder +
          " already has a store, which may have strokes that the backup lacks. Keep it, start the nodes, and run "
          "`inkmesh restore FOLDER URL`, which adds the backup to what they have");
  }
}

/// Returns the backup's damage; empty: it has none.
std::string check_before_restore(BackupFolder& backup, std::uint64_t map_bytes, Console& console) {
  try {
    // A store that is fuller than 80 % is a health problem.
    if (const std::uint64_t needed = backup.file().used_bytes() / 4 * 5; needed > map_bytes)
      throw UsageError("storage.map_size: expected at least " + size_text(needed) + " for this backup, found " +
                       size_text(map_bytes));
    backup.file().check([](const StrokePtr&) {}, [&console](double done) { console.show(done, "checking"); });
    return {};
  } catch (const store::FileDamaged& damage) {
    return damage.what();
  }
}

/// Gives the copied store to the node, and flushes it. Returns what the backup knew about itself.
Manifest adopt(store::LmdbSettings settings, bool is_damaged, Console& console) {
  if (is_damaged) store::mark_damaged(settings.path.c_str());
  settings.adopts_backup = true;
  settings.on_indexing = [&console](unsigned percent) { console.show(percent / 100.0, "indexing"); };
  const store::OpenedStore opened = store::open_repaired_store(settings, [&console](const store::RewriteProgress&) {
    console.show(-1, "saving what is intact");
    return true;
  });
  if (is_damaged && opened.store->usage().channels == 0) throw store::StoreError("no stroke is intact");
  Manifest manifest = decode_manifest(opened.store->meta()[kManifestEntry]).value_or(Manifest());
  NodeState state;
  state.cluster = {manifest.cluster, 0, manifest.cluster != 0};
  constexpr TimeUs minute_us = 60'000'000;
  const store::WriteOutcome outcome = opened.store->put_meta(
      {{kStateEntry, encode_state(state)},
       {kCompleteMark, std::string(name_of(ResyncReason::restored))},
       core::witnessed_since_1970((manifest.began_us != 0 ? manifest.began_us : wall_us()) / minute_us),
       {kManifestEntry, {}}});
  if (outcome.result != store::WriteResult::ok) throw store::StoreError(outcome.detail);
  return manifest;
}

/// Unlike a rename, a link fails if a node has made a store meanwhile.
void install(const StagingFolder& staging, const std::string& folder) {
  const std::string file = staging.path + "/data.mdb";
  struct stat owner {};
  if (geteuid() == 0 && (stat(folder.c_str(), &owner) != 0 || chown(file.c_str(), owner.st_uid, owner.st_gid) != 0))
    throw std::runtime_error(file + " cannot be given to the owner of its folder: " + std::strerror(errno));
  fs::permissions(file, fs::perms::owner_read | fs::perms::owner_write);
  try {
    require_no_store(folder);
  } catch (const UsageError&) {
    staging.withdraw();
    throw;
  }
  fs::create_hard_link(file, folder + "/data.mdb");
  store::flush_names(folder);
  fs::remove_all(staging.path);
  store::flush_names(folder);
}

}  // namespace

int run_restore(const RestoreArguments& arguments) {
  if (arguments.node.empty() && arguments.config.empty())
    return run_restore_into_cluster(with_target(arguments, kChanges | kListsNames));
  if (arguments.node.empty() && !arguments.url.empty()) return run_restore_into_cluster(arguments);
  if (!arguments.url.empty() || arguments.config.empty() || arguments.node.empty())
    throw UsageError("expected `inkmesh restore FOLDER URL` or `inkmesh restore FOLDER --config FILE --node ID`");
  const ClusterConfig cluster = config::load_cluster(arguments.config);
  require_node(cluster, arguments.config, arguments.node);
  const std::string folder = store_folder(cluster, arguments.node);
  require_mounted(folder);
  require_no_store(folder);
  Console console("restore");
  BackupFolder backup(arguments.folder, BackupFolder::Use::read, console);
  const std::string damage = check_before_restore(backup, cluster.storage.map_size_bytes, console);
  const std::string damaged = backup.data_path() + " is " + damage;

  const StagingFolder staging(folder);
  copy_with_progress(backup.data_path(), staging.path + "/data.mdb", progress_on(console));
  Manifest manifest;
  try {
    manifest = adopt({staging.path, cluster.storage.map_size_bytes, arguments.node}, !damage.empty(), console);
  } catch (const store::StoreError& error) {
    console.clear();
    if (damage.empty()) throw;
    staging.withdraw();
    throw std::runtime_error(damaged + ", and nothing was restored (" + without_remedy(error.what(), folder) +
                             "). Use an older generation");
  }
  install(staging, folder);

  console.clear();
  if (damage.empty() && manifest.complete_us != 0) {
    console.say(folder + " has " + manifest.coverage() + ". Start the nodes once all are restored");
    return kOk;
  }
  console.warn("STROKES, DELETIONS OR REVOCATIONS MAY BE MISSING, because " +
               (damage.empty() ? "no run of the backup was complete" : damaged) + ". " + folder +
               " has all that is intact. To use another generation instead, delete that folder");
  return kCannotTell;
}

}  // namespace inkmesh::cli
