#include "store/lmdb/lmdb_env.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "base/network_file_system.h"
#include "store/common/disk_file.h"
#include "store/common/file_lock.h"
#include "store/lmdb/file_outline.h"
#include "store/lmdb/page_guard.h"

namespace inkmesh::store {

// ---- the folder -----------------------------------------------------------------------------------------------------

namespace {

[[noreturn]] void refuse(const std::string& folder, const std::string& problem, int error = 0) {
  throw StoreError("store folder " + folder + ": " + problem, error);
}

std::string error_text(int error) {
  return std::generic_category().message(error);
}

/// For a file that open() has just failed on.
[[noreturn]] void refuse_file(const std::string& folder, const char* name, const char* problem) {
  const int error = errno;
  refuse(folder, problem + error_text(error) + advice(error, folder + "/" + name), error);
}

/// The process id in the lock file, for the message only.
std::string lock_holder(const std::string& path) {
  unsigned pid = 0;
  std::ifstream(path) >> pid;
  return pid == 0 ? "another process" : "process " + std::to_string(pid);
}

/// The program may have loaded another library than it was built with. cmake/InkmeshPlatform.cmake explains the numbers.
void require_known_lmdb(const std::string& folder) {
  std::array<int, 3> version{};
  mdb_version(&version[0], &version[1], &version[2]);
  if (version <= std::array{0, 9, 70}) return;
  refuse(folder, "was not opened, because this program has loaded LMDB " + std::to_string(version[0]) + "." +
                     std::to_string(version[1]) + "." + std::to_string(version[2]) +
                     ", which has another page format. Install a release of LMDB 0.9, such as 0.9.31.");
}

Descriptor lock_data(const std::string& folder) {
  Descriptor lock = lock_file(folder + "/data.mdb");
  if (!lock) refuse_file(folder, "data.mdb", "data.mdb cannot be opened: ");
  return lock;
}

void create_folder(const std::string& folder) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) {
    const bool is_denied = error.value() == EACCES || error.value() == EPERM;
    refuse(folder,
           "cannot be made: " + error.message() +
               (is_denied ? ". Make it as root: `install -d -m 750 -o " + own_user() + " " + folder + "`."
                          : ". Check storage.path."),
           error.value());
  }
  struct statfs info {};
  if (statfs(folder.c_str(), &info) != 0) refuse(folder, "cannot be read: " + error_text(errno));
  if (const char* name = network_file_system(static_cast<unsigned long>(info.f_type))) {
    refuse(folder, std::string("is on a network file system (") + name +
                       "), where memory-mapped files lose data. Point storage.path at a local disk.");
  }
}

}  // namespace

std::uint64_t entry_count(MDB_txn* txn, MDB_dbi table) {
  MDB_stat stat{};
  check(mdb_stat(txn, table, &stat), "cannot count a table");
  return stat.ms_entries;
}

std::uint64_t page_count(MDB_txn* txn, MDB_dbi table) {
  MDB_stat stat{};
  check(mdb_stat(txn, table, &stat), "cannot get the size of a table");
  return stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages;
}

bool get(MDB_txn* txn, MDB_dbi table, std::string_view key, std::string_view& value) {
  MDB_val at = to_val(key);
  MDB_val found{};
  const int code = mdb_get(txn, table, &at, &found);
  if (code == MDB_NOTFOUND) return false;
  check(code, "cannot read a table");
  value = to_view(found);
  return true;
}

namespace {

WriteHooks hooks_of(MDB_txn* txn) {
  const auto* const hooks = static_cast<const WriteHooks*>(mdb_env_get_userctx(mdb_txn_env(txn)));
  return hooks == nullptr ? WriteHooks() : *hooks;
}

void note_change(MDB_txn* txn, MDB_dbi table, std::string_view key, bool deletes = false) {
  const auto [changes, guard] = hooks_of(txn);
  if (guard != nullptr) guard->before_write(table, key, deletes);
  if (changes != nullptr) changes->keys.emplace(table, key);
}

}  // namespace

Changes* changes_of(MDB_txn* txn) {
  return hooks_of(txn).changes;
}

bool erase(MDB_txn* txn, MDB_dbi table, std::string_view key) {
  note_change(txn, table, key, true);
  MDB_val at = to_val(key);
  const int code = mdb_del(txn, table, &at, nullptr);
  if (code != MDB_NOTFOUND) check(code, "cannot delete from a table");
  return code != MDB_NOTFOUND;
}

void put(MDB_txn* txn, MDB_dbi table, std::string_view key, std::string_view value) {
  note_change(txn, table, key);
  MDB_val at = to_val(key);
  MDB_val bytes = to_val(value);
  check(mdb_put(txn, table, &at, &bytes, 0), "cannot write to a table");
}

std::vector<std::string> keys_with(MDB_txn* txn, MDB_dbi table, std::string_view prefix, std::size_t max) {
  std::vector<std::string> keys;
  TableCursor cursor(txn, table);
  for (auto record = cursor.find(MDB_SET_RANGE, prefix);
       record && record->key.substr(0, prefix.size()) == prefix && keys.size() < max; record = cursor.find(MDB_NEXT))
    keys.emplace_back(record->key);
  return keys;
}

Descriptor lock_folder(const std::string& folder) {
  require_known_lmdb(folder);
  create_folder(folder);
  const std::string path = folder + "/inkmesh.lock";
  Descriptor lock;
  try {
    lock = lock_file(path);
  } catch (const StoreError& error) {
    if (error.code != EWOULDBLOCK) throw;
    refuse(folder,
           "is in use by " + lock_holder(path) + ". Stop that one, or give this node a storage.path of its own.");
  }
  const Descriptor text(lock ? open(path.c_str(), O_WRONLY | O_CLOEXEC) : -1);
  if (!text) refuse_file(folder, "inkmesh.lock", "cannot open inkmesh.lock: ");
  const std::string pid = std::to_string(getpid()) + "\n";
  // The lock works without its text: a node must be able to start and read on a full disk.
  const bool has_text = ftruncate(text.get(), 0) == 0 && pwrite(text.get(), pid.data(), pid.size(), 0) > 0;
  static_cast<void>(has_text);
  return lock;
}

namespace {

/// More than nearly every transaction adds.
constexpr std::uint64_t kSpareMapBytes = std::uint64_t{32} << 20;

// ---- errors ---------------------------------------------------------------------------------------------------------

bool means_damage(int code) {
  // MDB_BAD_TXN: an earlier operation of the same transaction has failed on a damaged page.
  return code == MDB_BAD_TXN || code == MDB_CORRUPTED || code == MDB_PAGE_NOTFOUND || code == MDB_INVALID ||
         code == MDB_CURSOR_FULL || code == MDB_BAD_VALSIZE || code == MDB_INCOMPATIBLE || code == MDB_PAGE_FULL ||
         code == MDB_BAD_DBI || code == MDB_MAP_RESIZED;
}

std::string text_of(int code, const std::string& problem) {
  if (code == MDB_BAD_RSLOT || code == MDB_READERS_FULL)
    return problem + ": lock.mdb is damaged or has too many readers. " + kReaderTableRemedy;
  if (code == ENOMEM)
    return problem + ": this process has too little memory or address space (`ulimit -v`) for a data.mdb of this size";
  if (!means_damage(code)) return problem + ": " + mdb_strerror(code);
  mark_damaged();
  return problem + ": " + mdb_strerror(code) + ". data.mdb is damaged. " + kRemedy;
}

std::uint64_t size_of_data(int fd) {
  struct stat file {};
  if (fstat(fd, &file) != 0) throw LmdbError(errno, "cannot read data.mdb");
  return static_cast<std::uint64_t>(file.st_size);
}

/// Only of its first 256 KiB, which bounds the cost for a commit. LMDB reuses the pages of the free list's first records first.
std::uint64_t hash_of_table(MDB_txn* txn, MDB_dbi table) {
  std::size_t bytes_left = std::size_t{256} << 10;
  std::uint64_t hash = 0;
  TableCursor cursor(txn, table);
  for (auto record = cursor.find(MDB_FIRST); record && bytes_left != 0; record = cursor.find(MDB_NEXT)) {
    for (const std::string_view part : {record->key, record->value}) {
      const std::size_t bytes = std::min(part.size(), bytes_left);
      hash = XXH3_64bits_withSeed(part.data(), bytes, hash + part.size());
      bytes_left -= bytes;
    }
  }
  return hash;
}

/// For the functions of LMDB that lock a mutex in lock.mdb: these errors come from the mutex.
void check_locking(int code, const char* problem) {
  const bool is_of_mutex =
      code == EINVAL || code == EDEADLK || code == ENOTRECOVERABLE || code == EAGAIN || code == EPERM;
  check(is_of_mutex ? MDB_BAD_RSLOT : code, problem);
}

void on_failed_assertion(MDB_env* /*env*/, const char* assertion) {
  end_on_damage(assertion);
}

}  // namespace

LmdbError::LmdbError(int code_, const std::string& problem) : StoreError(text_of(code_, problem), code_) {}

namespace {

std::string head_is_damaged(const std::string& folder, std::string name) {
  std::replace(name.begin(), name.end(), '\0', ' ');
  return "store folder " + folder + ": the head of " + name + " is damaged on disk. " + kRemedy;
}

}  // namespace

DamagedHead::DamagedHead(const std::string& folder, std::string_view key_)
    : StoreError(head_is_damaged(folder, std::string(key_))), key(key_) {}

void throw_damaged(const std::string& folder, const std::string& part) {
  mark_damaged(folder.c_str());
  refuse(folder, part + " is damaged on disk. " + kRemedy);
}

void throw_file_damaged(const std::string& folder, const std::string& damage) {
  mark_damaged(folder.c_str());
  refuse(folder, "data.mdb is " + damage + ". " + kRemedy);
}

// ---- the environment ------------------------------------------------------------------------------------------------

Env::Env(const std::string& folder, std::uint64_t map_size_bytes, bool reads_ahead)
    : folder_(folder),
      map_size_bytes_(map_size_bytes),
      reads_ahead_(reads_ahead),
      lock_(lock_folder(folder_)),
      data_lock_(lock_data(folder_)),
      readers_(std::in_place, folder_, data_lock_),
      watched_lock_(folder_ + "/inkmesh.lock") {
  see_file();
  open();
}

Env::~Env() {
  const MapAccess access(folder_);
  mdb_env_close(env_);
}

MDB_env* Env::get() const {
  if (is_open()) return env_;
  refuse(folder_,
         "data.mdb could not be opened again. Check the disk, and start the node again. Cause: " + close_reason_);
}

void Env::close(std::string reason) {
  close_reason_ = std::move(reason);
  mdb_env_close(std::exchange(env_, nullptr));
}

void Env::see_file() const {
  const std::string path = folder_ + "/data.mdb";
  const Descriptor file(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  if (!file) refuse_file(folder_, "data.mdb", "data.mdb cannot be opened: ");
  see_disk(file.get(), path);
  const std::uint64_t bytes = size_of_data(file.get());
  if (bytes == 0) return;
  PageFile pages(path, page_bytes_of(path), PageFile::Access::fast);
  if (const std::string damage = outline_damage(pages, bytes); !damage.empty()) throw_file_damaged(folder_, damage);
}

void Env::open() {
  const MapAccess access(folder_);
  check(mdb_env_create(&env_), "cannot set up LMDB");
  try {
    open_file();
    watched_data_ = WatchedFile(folder_ + "/data.mdb");
    known_ = fingerprint();
    const Fingerprint hint = hint_.read();
    if (hint[even_commit] == known_[even_commit] && hint[odd_commit] == known_[odd_commit] && hint != known_)
      throw_file_damaged(folder_, "damaged in its root table or its list of free pages");
    // A table in memory is no file of the folder, and systemd deletes such files when their user logs out.
    watched_readers_ = readers_->is_in_memory() ? WatchedFile() : WatchedFile(folder_ + "/lock.mdb");
  } catch (...) {
    mdb_env_close(std::exchange(env_, nullptr));
    throw;
  }
}

bool Env::has_given_up() const {
  MDB_txn* txn = nullptr;
  const int code = watchdog_.run([&, env = get()] { return mdb_txn_begin(env, nullptr, MDB_RDONLY, &txn); });
  if (code == MDB_SUCCESS) mdb_txn_abort(txn);
  return code == MDB_PANIC;
}

void Env::reopen() {
  mdb_env_close(std::exchange(env_, nullptr));
  open();
}

void Env::reopen(const std::function<void()>& replace) {
  mdb_env_close(std::exchange(env_, nullptr));
  readers_.reset();
  replace();
  if (!is_file_at(data_lock_, folder_ + "/data.mdb")) data_lock_ = lock_data(folder_);
  readers_.emplace(folder_, data_lock_);
  open();
}

void Env::set_map_bytes(std::uint64_t bytes) const {
  const MapAccess access(folder_);
  check(mdb_env_set_mapsize(get(), bytes), "cannot set the map's size");
}

std::uint64_t Env::used_bytes() const {
  return (info().me_last_pgno + 1) * page_bytes_;
}

std::uint64_t Env::map_bytes_max() const {
  // A file that has outgrown a lowered limit is still mapped whole.
  return std::max<std::uint64_t>(map_size_bytes_, info().me_mapsize);
}

bool Env::has_room(std::uint64_t bytes) const {
  return info().me_mapsize >= std::min(map_size_bytes_, used_bytes() + bytes + kSpareMapBytes);
}

void Env::make_room(std::uint64_t bytes) const {
  if (has_room(bytes)) return;
  // Readers wait for each step, and then fault their pages in again. So the steps grow with the file.
  const std::uint64_t used = used_bytes();
  const std::uint64_t steps = (used + used / 4 + bytes) / kSpareMapBytes + 3;
  set_map_bytes(std::min(map_size_bytes_, steps * kSpareMapBytes));
}

void Env::open_file() {
  constexpr MDB_dbi tables_max = 8;
  constexpr unsigned readers_max = 256;
  // LMDB raises this to the pages in use. Without it, LMDB would take the largest size that the map has ever had.
  check(mdb_env_set_mapsize(env_, std::min(map_size_bytes_, kSpareMapBytes)), "cannot set the map's size");
  check(mdb_env_set_maxdbs(env_, tables_max), "cannot set the number of tables");
  check(mdb_env_set_maxreaders(env_, readers_max), "cannot set the number of readers");
  // LMDB's faster sync modes lose commits or the whole file in a power cut. MDB_NOTLS: threads share snapshots.
  const unsigned options = reads_ahead_ ? MDB_NOTLS : MDB_NOTLS | MDB_NORDAHEAD;
  check(mdb_env_open(env_, readers_->folder().c_str(), options, 0640), "cannot open data.mdb");
  check(mdb_env_set_assert(env_, on_failed_assertion), "cannot set up LMDB");
  check(mdb_env_set_userctx(env_, &hooks_), "cannot set up LMDB");
  check(mdb_env_get_fd(env_, &fd_), "cannot get the file's descriptor");
  // LMDB sets close-on-exec for some of its descriptors only.
  if (const int flags = fcntl(fd_, F_GETFD); flags >= 0) fcntl(fd_, F_SETFD, flags | FD_CLOEXEC);
  MDB_stat stat{};
  check(mdb_env_stat(env_, &stat), "cannot get the page's size");
  page_bytes_ = stat.ms_psize;
  make_room(0);
  pages_.emplace(folder_ + "/data.mdb", page_bytes_, PageFile::Access::fast);
}

void Env::clear_dead_readers() const {
  int cleared = 0;
  const MapAccess access(folder_);
  check_locking(watchdog_.run([&, env = get()] { return mdb_reader_check(env, &cleared); }),
                "cannot check the table of readers");
  readers_->link();
}

MDB_envinfo Env::info() const {
  const MapAccess access(folder_);
  MDB_envinfo info{};
  check(mdb_env_info(get(), &info), "cannot get the state of data.mdb");
  return info;
}

std::uint64_t Env::file_bytes() const {
  return size_of_data(fd_);
}

MDB_txn* Env::begin(unsigned flags) const {
  MDB_txn* txn = nullptr;
  check_locking(watchdog_.run([&, env = get()] { return mdb_txn_begin(env, nullptr, flags, &txn); }),
                flags == 0 ? "cannot begin to write" : "cannot begin to read");
  return txn;
}

std::uint64_t Env::hash_of_commit_page(std::uint64_t page) const {
  std::array<char, kCommitBytes> bytes{};
  if (pread(fd_, bytes.data(), bytes.size(), static_cast<off_t>(page * page_bytes_)) < 0)
    throw_file_error(folder_ + "/data.mdb", "cannot be read", errno);
  // With the inode, the hint of an earlier file never applies to a rewritten or restored file.
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), watched_data_.inode());
}

Env::Fingerprint Env::fingerprint() const {
  const MapAccess access(folder_);
  const std::unique_ptr<MDB_txn, void (*)(MDB_txn*)> txn(begin(MDB_RDONLY), mdb_txn_abort);
  // LMDB takes the number of the last commit from lock.mdb. With a wrong number it would continue from the commit before.
  if (mdb_txn_id(txn.get()) != info().me_last_txnid) throw_file_changed(folder_ + "/lock.mdb", "was overwritten");
  return {hash_of_commit_page(0), hash_of_commit_page(1), hash_of_table(txn.get(), 0), hash_of_table(txn.get(), 1)};
}

void Env::note_commit() {
  // A commit writes one of the two pages. If both have changed, check_files() must still find the difference.
  const Fingerprint now = fingerprint();
  if (now[even_commit] == known_[even_commit] || now[odd_commit] == known_[odd_commit]) known_ = now;
  hint_.write(known_);
  watched_data_.note_size(file_bytes());
}

void Env::check_files() {
  get();  // throws after close()
  for (WatchedFile* const file : {&watched_data_, &watched_lock_, &watched_readers_})
    file->check();
  hint_.check_file();
  // The commit pages come first, because LMDB must not follow damaged ones.
  if (hash_of_commit_page(0) != known_[even_commit] || hash_of_commit_page(1) != known_[odd_commit] ||
      fingerprint() != known_)
    throw_file_damaged(folder_, "damaged, or was overwritten while the node was running");
}

// ---- transactions and cursors ---------------------------------------------------------------------------------------

WriteTxn::WriteTxn(const Env& env) : access_(env.folder()), txn_(env.begin(0)) {}

WriteTxn::~WriteTxn() {
  if (txn_ != nullptr) mdb_txn_abort(txn_);
}

void WriteTxn::commit() {
  check(mdb_txn_commit(std::exchange(txn_, nullptr)), "cannot commit");
}

TableCursor::TableCursor(MDB_txn* txn, MDB_dbi table) {
  check(mdb_cursor_open(txn, table, &cursor_), "cannot open a cursor");
}

TableCursor::~TableCursor() {
  mdb_cursor_close(cursor_);
}

std::optional<Record> TableCursor::find(MDB_cursor_op op, std::string_view key) {
  MDB_val at = to_val(key);
  MDB_val value{};
  const int code = mdb_cursor_get(cursor_, &at, &value, op);
  if (code == MDB_NOTFOUND) return std::nullopt;
  check(code, "cannot read a table");
  return Record{to_view(at), to_view(value)};
}

bool TableCursor::has_prefix(std::string_view prefix) {
  const auto record = find(MDB_SET_RANGE, prefix);
  return record && record->key.substr(0, prefix.size()) == prefix;
}

int TableCursor::put(std::string_view key, MDB_val& value, unsigned flags) {
  note_change(mdb_cursor_txn(cursor_), mdb_cursor_dbi(cursor_), key);
  MDB_val at = to_val(key);
  return mdb_cursor_put(cursor_, &at, &value, flags);
}

void TableCursor::erase(std::string_view key) {
  note_change(mdb_cursor_txn(cursor_), mdb_cursor_dbi(cursor_), key, true);
  check(mdb_cursor_del(cursor_, 0), "cannot delete from a table");
}

Snapshot::Snapshot(const Env& env, const Tables& tables) : txn(env.begin(MDB_RDONLY)) {
  try {
    heads = std::make_unique<TableCursor>(txn, tables.heads);
    strokes = std::make_unique<TableCursor>(txn, tables.strokes);
  } catch (...) {
    heads.reset();
    mdb_txn_abort(txn);
    throw;
  }
}

Snapshot::~Snapshot() {
  strokes.reset();
  heads.reset();
  mdb_txn_abort(txn);
}

void Snapshot::renew() {
  check(mdb_txn_renew(txn), "cannot begin to read");
  check(mdb_cursor_renew(txn, heads->get()), "cannot renew a cursor");
  check(mdb_cursor_renew(txn, strokes->get()), "cannot renew a cursor");
}

void SnapshotPool::change_env(const std::function<void()>& change) {
  const std::unique_lock env_lock(env_mutex_);
  {
    const MutexLock lock(mutex_);
    idle_.clear();
  }
  try {
    change();
  } catch (const std::exception& error) {
    env_.close(error.what());
    throw;
  }
}

SnapshotPool::Lease::Lease(SnapshotPool& pool) : access_(pool.env_.folder()), pool_(pool), lock_(pool.env_mutex_) {
  {
    const MutexLock lock(pool.mutex_);
    if (!pool.idle_.empty()) {
      snapshot_ = std::move(pool.idle_.back());
      pool.idle_.pop_back();
    }
  }
  if (snapshot_) {
    snapshot_->renew();
  } else {
    snapshot_ = std::make_unique<Snapshot>(pool.env_, pool.tables_);
  }
}

SnapshotPool::Lease::~Lease() {
  mdb_txn_reset(snapshot_->txn);
  const MutexLock lock(pool_.mutex_);
  pool_.idle_.push_back(std::move(snapshot_));
}

}  // namespace inkmesh::store
