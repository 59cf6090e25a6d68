// The rewrite of an LmdbStore that is in use. Writers and readers wait only while the last changes are copied and the files change places.
#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include "base/clock.h"
#include "base/descriptor.h"
#include "store/common/disk_file.h"
#include "store/lmdb/copy_folder.h"
#include "store/lmdb/lmdb_store_class.h"

namespace inkmesh::store {
namespace {

/// Writers wait while so many changed records are copied. Under heavy load they wait for more, after some tries.
constexpr std::size_t kLastChangesMax = 2000;
constexpr unsigned kLastStepsMax = 50;

}  // namespace

std::string LmdbStore::rewrite(const ContinueRewrite& go_on) {
  check_files();  // the path may lead to another node's folder by now
  remove_copy(env_.folder());
  // With less, the old file would count as nearly full while the new one is written.
  const std::uint64_t needed_bytes = usage().used_bytes / 2 * 3;
  std::error_code error;
  const std::uint64_t free_bytes = std::filesystem::space(env_.folder(), error).available;
  if (!error && free_bytes < needed_bytes) return no_room_for_rewrite(needed_bytes);
  // The file system frees the old file when this is closed, which takes a while. No lock is held then.
  const Descriptor old_file(open((env_.folder() + "/data.mdb").c_str(), O_RDONLY | O_CLOEXEC));
  std::string failure;
  try {
    failure = copy_and_replace(go_on);
  } catch (const StoreError& problem) {
    const MutexLock lock(write_mutex_);
    if (is_marked_damaged(env_.folder()) || !env_.is_open()) throw;
    failure = means_full(problem.code) ? no_room_for_rewrite(needed_bytes, problem.code) : problem.what();
  }
  if (!failure.empty() && failure.back() != '.') failure += '.';
  {
    const MutexLock lock(write_mutex_);
    env_.hooks().changes = nullptr;
    changes_ = {};
    if (!is_usable()) return fatal_error_;
  }
  remove_copy(env_.folder());
  return failure;
}

Changes::Keys LmdbStore::take_changes() {
  const MutexLock lock(write_mutex_);
  return std::exchange(changes_.keys, {});
}

std::string LmdbStore::copy_and_replace(const ContinueRewrite& go_on) {
  const TimeUs began_us = wall_us();
  // Entries that have waited for room describe the old file.
  const WriteOutcome outcome = write([](WriteBatch&) {});
  if (outcome.disk_error != 0) throw StoreError(outcome.detail, outcome.disk_error);
  if (outcome.result != WriteResult::ok) return outcome.detail;
  {
    const MutexLock lock(write_mutex_);
    env_.hooks().changes = &changes_;
  }
  LiveCopy copy(env_, snapshots_, tables_, folder_of_copy(env_.folder()), usage().map_bytes);
  for (unsigned last_steps = 0; last_steps < kLastStepsMax;) {
    if (!go_on(copy.progress())) return "the node was asked to stop.";
    // Other programs may fill the disk meanwhile. The history must not make room for the new file.
    if (const StoreUsage now = usage(); now.capacity_bytes < std::min(now.map_bytes, now.used_bytes / 3 * 4))
      throw LmdbError(ENOSPC, "cannot copy the store");
    const Changes::Keys changed = take_changes();
    copy.step(changed);
    if (copy.is_at_end()) last_steps = changed.size() < kLastChangesMax ? kLastStepsMax : last_steps + 1;
  }
  return replace_by(copy, began_us);
}

std::string LmdbStore::replace_by(LiveCopy& copy, TimeUs began_us) {
  const MutexLock check_lock(check_mutex_);
  const MutexLock lock(write_mutex_);
  if (!is_usable()) return fatal_error_;
  copy.step(changes_.keys);
  // Strokes that were deleted meanwhile may have been copied before.
  copy.finish(changes_.has_deleted ? began_us : 0);
  std::string failure;
  snapshots_.change_env([&]() REQUIRES(check_mutex_, write_mutex_) {
    env_.reopen([&] { failure = replace_file(env_.folder()); });
    open_tables(false);
    open_check();
    reserved_bytes_ = 0;
    // The commits of the new file have other numbers.
    const MutexLock repaired_lock(repaired_mutex_);
    repaired_.clear();
  });
  return failure;
}

}  // namespace inkmesh::store
