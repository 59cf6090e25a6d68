#include "store/file_repair.h"

#include <fcntl.h>
#include <lmdb.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <exception>
#include <filesystem>
#include <memory>
#include <new>
#include <system_error>
#include <thread>
#include <utility>

#include "base/descriptor.h"
#include "store/common/disk_file.h"
#include "store/lmdb/copy_folder.h"
#include "store/lmdb/lmdb_env.h"
#include "store/lmdb/store_copy.h"

namespace inkmesh::store {
namespace {

// ---- the copy: in a child process -----------------------------------------------------------------------------------

/// The child's answers, in memory that it shares with its parent.
struct Report {
  CopyProgress progress;
  std::atomic<bool> is_complete{false};
  bool no_room = false;
  std::array<char, 1'000> failure{};  ///< ends with 0
};

/// Copies the store into `folder_of_copy(settings.path)`. The parent has the lock of the store's folder.
void copy_store(const LmdbSettings& settings, std::uint64_t file_bytes, Report& report) {
  const std::string folder = folder_of_copy(settings.path);
  // A write to a damaged page number can make the file longer than any map.
  constexpr std::uint64_t file_bytes_max = std::uint64_t{1} << 44;
  const std::uint64_t map_bytes = std::max(settings.map_size_bytes, std::min(file_bytes, file_bytes_max));
  {
    const Env to(folder, map_bytes);
    copy_records(settings.path + "/data.mdb", to, report.progress);
    trim_file(to);
  }
  // Checks that the new store can be opened, and writes the identity of its file and its index.
  open_lmdb_store({folder, map_bytes, settings.node, {}, settings.adopts_backup});
}

[[noreturn]] void run_child(const LmdbSettings& settings, std::uint64_t file_bytes, pid_t parent, Report& report) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != parent) _exit(1);
  // If LMDB crashes, the parent reports it. The texts about a crash would tell operators that the node has ended.
  if (const int null = open("/dev/null", O_WRONLY | O_CLOEXEC); null >= 0) dup2(null, STDERR_FILENO);
  try {
    copy_store(settings, file_bytes, report);
    report.is_complete = true;
    _exit(0);
  } catch (const std::exception& error) {
    const auto* of_store = dynamic_cast<const StoreError*>(&error);
    report.no_room = of_store != nullptr && means_full(of_store->code);
    const auto* lmdb = dynamic_cast<const LmdbError*>(&error);
    const bool is_errno = lmdb != nullptr && lmdb->code > 0;
    const std::string text = error.what() + std::string(is_errno ? ". Check the disk." : "");
    std::strncpy(report.failure.data(), text.c_str(), report.failure.size() - 1);
    _exit(1);
  }
}

// ---- the parent -----------------------------------------------------------------------------------------------------

struct FileSize {
  std::uint64_t bytes = 0;
  std::uint64_t on_disk_bytes = 0;  ///< without its holes
};

struct UnmapReport {
  void operator()(Report* report) const {
    munmap(report, sizeof(Report));
  }
};

/// In memory that a child process shares.
std::unique_ptr<Report, UnmapReport> shared_report() {
  void* const memory = mmap(nullptr, sizeof(Report), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) throw LmdbError(errno, "cannot get memory for the rewrite");
  return std::unique_ptr<Report, UnmapReport>(new (memory) Report);
}

/// Waits for the end of the child, and ends it when `go_on` returns false. Returns false then.
bool wait_for(pid_t child, const Report& report, const ContinueRewrite& go_on) {
  constexpr std::chrono::milliseconds interval{10};
  bool may_continue = true;
  while (waitpid(child, nullptr, WNOHANG) == 0) {
    may_continue = may_continue && go_on({report.progress.records, report.progress.records_total});
    if (!may_continue) kill(child, SIGKILL);
    std::this_thread::sleep_for(interval);
  }
  return may_continue;
}

/// Returns why the copy was not made; empty: it was. It is made in a child process, which can be ended at any time.
std::string copy_in_child(const LmdbSettings& settings, FileSize size, Descriptor& lock, const ContinueRewrite& go_on) {
  const auto report = shared_report();
  const pid_t parent = getpid();
  const pid_t child = fork();
  if (child < 0) return "cannot start a process: " + std::generic_category().message(errno) + ".";
  if (child == 0) {
    // The lock ends with the parent: the next start need not wait for a child that is still ending.
    lock = Descriptor();
    run_child(settings, size.bytes, parent, *report);
  }
  const bool may_continue = wait_for(child, *report, go_on);
  if (report->is_complete) return {};
  if (!may_continue) return "the node was asked to stop.";
  if (report->no_room) return no_room_for_rewrite(size.on_disk_bytes);
  if (report->failure[0] != 0) return report->failure.data();
  return "the process that copies the records has crashed.";
}

/// Returns why the file was not replaced; empty: it was.
std::string replace_with_copy(const LmdbSettings& settings, FileSize size, const ContinueRewrite& go_on) {
  Descriptor lock = lock_folder(settings.path);
  remove_copy(settings.path);
  std::error_code error;
  const std::uint64_t free_bytes = std::filesystem::space(settings.path, error).available;
  if (!error && free_bytes < size.on_disk_bytes) return no_room_for_rewrite(size.on_disk_bytes);
  std::string failure = copy_in_child(settings, size, lock, go_on);
  if (failure.empty()) failure = replace_file(settings.path);
  if (failure.empty()) clear_damaged_mark(settings.path);
  remove_copy(settings.path);
  return failure;
}

/// Null if data.mdb is damaged.
std::unique_ptr<TableStore> open_unless_damaged(const LmdbSettings& settings) {
  if (is_marked_damaged(settings.path)) return nullptr;
  try {
    return open_lmdb_store(settings);
  } catch (const StoreError&) {
    if (!is_marked_damaged(settings.path)) throw;
    return nullptr;
  }
}

/// Puts a new file with all intact records in place of a damaged one.
void repair_file(const LmdbSettings& settings, const ContinueRewrite& go_on) {
  struct stat file {};
  if (stat((settings.path + "/data.mdb").c_str(), &file) != 0) return clear_damaged_mark(settings.path);
  constexpr std::uint64_t block_bytes = 512;
  const auto bytes = static_cast<std::uint64_t>(file.st_size);
  const FileSize size{bytes, std::min(bytes, static_cast<std::uint64_t>(file.st_blocks) * block_bytes)};
  const std::string failure = replace_with_copy(settings, size, go_on);
  if (failure.empty()) return;
  throw StoreError("store folder " + settings.path + ": data.mdb is damaged, and this start has not repaired it: " +
                   failure + " Keep the folder: it may have the only copy of some strokes.");
}

}  // namespace

OpenedStore open_repaired_store(const LmdbSettings& settings, const ContinueRewrite& go_on) {
  if (std::error_code unreadable; std::filesystem::exists(settings.path + kRestoringFolder, unreadable)) {
    throw StoreError(
        "store folder " + settings.path +
        ": `inkmesh restore` has not finished. Wait for it. If it failed or was interrupted, delete this folder and "
        "run it again.");
  }
  OpenedStore opened;
  std::unique_ptr<TableStore> lmdb = open_unless_damaged(settings);
  if (lmdb == nullptr) {
    repair_file(settings, go_on);
    opened.is_repaired = true;
    lmdb = open_lmdb_store(settings);
  }
  remove_copy(settings.path);
  opened.store = open_store(std::move(lmdb), settings);
  return opened;
}

}  // namespace inkmesh::store
