// LMDB for LmdbStore: an environment in a locked folder, its transactions and cursors as objects, errors as exceptions.
#pragma once

#include <lmdb.h>

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/descriptor.h"
#include "base/mutex.h"
#include "store/common/hint_file.h"
#include "store/common/store.h"
#include "store/common/watched_file.h"
#include "store/lmdb/deleted_mark.h"
#include "store/lmdb/lmdb_pages.h"
#include "store/lmdb/lock_watchdog.h"
#include "store/lmdb/map_access.h"
#include "store/lmdb/reader_table.h"

namespace inkmesh::store {

/// Begins the keys of MetaEntries in the table meta.
constexpr std::string_view kEntryPrefix = "note:";

/// Marks the store as damaged, and throws a StoreError with the remedy.
[[noreturn]] void throw_damaged(const std::string& folder, const std::string& part);
/// Likewise. `damage`: follows "data.mdb is".
[[noreturn]] void throw_file_damaged(const std::string& folder, const std::string& damage);

struct LmdbError : StoreError {
  LmdbError(int code_, const std::string& problem);
};

/// Throws LmdbError unless `code` is 0.
inline void check(int code, const char* problem) {
  if (code != MDB_SUCCESS) throw LmdbError(code, problem);
}

inline MDB_val to_val(std::string_view bytes) {
  return {bytes.size(), const_cast<char*>(bytes.data())};
}
inline std::string_view to_view(const MDB_val& val) {
  return {static_cast<const char*>(val.mv_data), val.mv_size};
}

struct Tables {
  MDB_dbi meta = 0;
  MDB_dbi heads = 0;
  MDB_dbi strokes = 0;
  MDB_dbi ops = 0;
  MDB_dbi removed = 0;  ///< 0: the disk had no room to make it. Then there is no history until the next start
  MDB_dbi index = 0;    ///< see index_records.h. For this and the next one, 0: the same
  MDB_dbi given = 0;
  enum class Index { missing, building, complete } index_state = Index::missing;
  Epoch process =
      {};  ///< random. It names the numbers of changes that are given out while the store is open, see model/feed.h

  /// The table meta first.
  std::array<std::pair<const char*, MDB_dbi>, 7> by_name() const {
    return {{{"meta", meta},
             {"heads", heads},
             {"strokes", strokes},
             {"ops", ops},
             {"removed", removed},
             {"given", given},
             {"index", index}}};
  }
  bool has_index() const {
    return index_state == Index::complete;
  }
};

/// A head that must be made again before the channel can be read.
struct DamagedHead : StoreError {
  DamagedHead(const std::string& folder, std::string_view key_);
  std::string key;
};

/// The changes of write transactions, for a copy that is made meanwhile (live_copy.h). Also of transactions that were aborted.
struct Changes {
  using Keys = std::set<std::pair<MDB_dbi, std::string>>;
  Keys keys;
  bool has_deleted = false;  ///< see mark_deleted()
};
class PageGuard;
/// Those that see each write to an environment. Both may be null.
struct WriteHooks {
  Changes* changes = nullptr;
  PageGuard* guard = nullptr;
};
/// Null: they are not noted.
Changes* changes_of(MDB_txn* txn);

std::uint64_t entry_count(MDB_txn* txn, MDB_dbi table);
/// The pages that the table takes.
std::uint64_t page_count(MDB_txn* txn, MDB_dbi table);
/// Returns false when there is no such key. `value`: valid until the next write of the transaction.
bool get(MDB_txn* txn, MDB_dbi table, std::string_view key, std::string_view& value);
/// The first `max` keys with this prefix, which is not empty.
std::vector<std::string> keys_with(MDB_txn* txn, MDB_dbi table, std::string_view prefix, std::size_t max);
void put(MDB_txn* txn, MDB_dbi table, std::string_view key, std::string_view value);
/// Returns false when there is no such key. All writes go through put(), erase() or a TableCursor, which call the WriteHooks.
bool erase(MDB_txn* txn, MDB_dbi table, std::string_view key);

/// Creates the folder if it is missing, and locks it while the descriptor is open. Throws StoreError if the folder is in
/// use or on a network file system, or if the loaded LMDB has another page format.
Descriptor lock_folder(const std::string& folder);

/// An open environment. It holds the locks of its folder and its data.mdb: LMDB must not open a file twice, not even in one process.
class Env {
 public:
  /// Reads data.mdb as the disk has it, not as the page cache has. Throws StoreError if the folder cannot be locked, and if
  /// data.mdb is visibly damaged. `map_size_bytes`: the limit up to which the map grows.
  Env(const std::string& folder, std::uint64_t map_size_bytes, bool reads_ahead = true);
  ~Env();
  Env(const Env&) = delete;
  Env& operator=(const Env&) = delete;

  /// Throws StoreError after close(), like every function that uses LMDB.
  MDB_env* get() const;
  bool is_open() const {
    return env_ != nullptr;
  }
  const std::string& folder() const {
    return folder_;
  }
  /// The descriptor of data.mdb.
  int fd() const {
    return fd_;
  }
  std::uint64_t page_bytes() const {
    return page_bytes_;
  }
  /// The map's size, the last page in use and the number of the last commit.
  MDB_envinfo info() const;
  /// The size that the map may reach.
  std::uint64_t map_bytes_max() const;
  /// False if make_room() would enlarge the map.
  bool has_room(std::uint64_t bytes) const;
  /// The bytes up to the end of the last page in use.
  std::uint64_t used_bytes() const;
  /// The size of data.mdb.
  std::uint64_t file_bytes() const;
  /// As mdb_txn_begin(). Throws LmdbError.
  MDB_txn* begin(unsigned flags) const;

  /// See DiskStore::check_files(). No write transaction may exist, and note_commit() must have followed each commit.
  void check_files();
  void note_commit();

  /// The snapshots of a killed process keep LMDB from reusing pages. Call it every minute.
  void clear_dead_readers() const;

  /// True after a commit that LMDB could not finish, as on a full disk with copy-on-write: it refuses all transactions until
  /// the environment is opened again. The file has the commit before.
  bool has_given_up() const;
  // For the thread that may write.
  WriteHooks& hooks() {
    return hooks_;
  }
  PageFile& pages() {
    return *pages_;
  }
  // No transaction may exist. If one of these throws, only close() may follow: see SnapshotPool::change_env().
  void reopen();
  /// `replace()` may put another data.mdb in the folder, and must remove lock.mdb then.
  void reopen(const std::function<void()>& replace);
  /// LMDB does not use pages past the map.
  void set_map_bytes(std::uint64_t bytes) const;
  /// Enlarges the map, within its limit, so that a transaction can add `bytes` and some MiB more. A map of the limit's size might not fit
  /// into the address space.
  void make_room(std::uint64_t bytes) const;
  /// Ends all use of the file. Later calls throw an error that quotes `reason`.
  void close(std::string reason);

 private:
  /// Hashes of what every commit builds on. A damaged free list can name a page that is in use, which no other check would notice before
  /// LMDB overwrites it, and a commit cannot contain a checksum of its own free list.
  using Fingerprint = HintFile::Numbers;
  enum Part { even_commit, odd_commit, free_list, root_table };

  void see_file() const;
  void open();
  void open_file();
  Fingerprint fingerprint() const;
  std::uint64_t hash_of_commit_page(std::uint64_t page) const;

  const std::string folder_;
  const std::uint64_t map_size_bytes_;
  const bool reads_ahead_;
  const Descriptor lock_;
  Descriptor data_lock_;
  std::optional<ReaderTable> readers_;
  WriteHooks hooks_;
  std::optional<PageFile> pages_;
  MDB_env* env_ = nullptr;
  std::string close_reason_;
  int fd_ = -1;
  std::uint64_t page_bytes_ = 0;
  WatchedFile watched_data_;
  WatchedFile watched_lock_;
  WatchedFile watched_readers_;
  Fingerprint known_{};                    ///< after the last commit
  HintFile hint_{folder_ + "/data.hint"};  ///< known_, for the next start
  mutable LockWatchdog watchdog_{folder_};
};

/// A write transaction. Aborts at the end of its scope unless it was committed.
class WriteTxn {
 public:
  explicit WriteTxn(const Env& env);
  ~WriteTxn();
  WriteTxn(const WriteTxn&) = delete;
  WriteTxn& operator=(const WriteTxn&) = delete;

  MDB_txn* get() const {
    return txn_;
  }
  /// Commits and flushes. All cursors must be closed. Throws LmdbError.
  void commit();

 private:
  const MapAccess access_;
  MDB_txn* txn_ = nullptr;
};

/// Of a table. Valid until the next write of its transaction.
struct Record {
  std::string_view key;
  std::string_view value;
};

class TableCursor {
 public:
  TableCursor(MDB_txn* txn, MDB_dbi table);
  ~TableCursor();
  TableCursor(const TableCursor&) = delete;
  TableCursor& operator=(const TableCursor&) = delete;

  MDB_cursor* get() const {
    return cursor_;
  }
  /// `key`: for MDB_SET_KEY and MDB_SET_RANGE. Nothing: there is no such record.
  std::optional<Record> find(MDB_cursor_op op, std::string_view key = {});
  /// The last record whose key is below `key`.
  std::optional<Record> find_before(std::string_view key) {
    return find(find(MDB_SET_RANGE, key) ? MDB_PREV : MDB_LAST);
  }
  /// True when the table has a key with this prefix.
  bool has_prefix(std::string_view prefix);
  /// As mdb_cursor_put(), which may set `value`. Returns its code.
  int put(std::string_view key, MDB_val& value, unsigned flags);
  /// Deletes the record that was found last. `key`: its key.
  void erase(std::string_view key);

 private:
  MDB_cursor* cursor_ = nullptr;
};

/// A read transaction and its cursors. It is reused: a new one takes memory and a slot in LMDB's table of readers.
struct Snapshot {
  Snapshot(const Env& env, const Tables& tables);
  ~Snapshot();
  Snapshot(const Snapshot&) = delete;
  Snapshot& operator=(const Snapshot&) = delete;

  /// Begins again at the last commit, after mdb_txn_reset().
  void renew();

  MDB_txn* txn = nullptr;
  std::unique_ptr<TableCursor> heads;
  std::unique_ptr<TableCursor> strokes;
};

/// Thread-safe. LMDB cannot reuse pages while a snapshot is leased, so the file grows: return it within milliseconds.
class SnapshotPool {
 public:
  /// Both must outlive the pool.
  SnapshotPool(Env& env, const Tables& tables) : env_(env), tables_(tables) {}

  /// A snapshot of the last commit. Its destructor returns it.
  class Lease {
   public:
    explicit Lease(SnapshotPool& pool);
    ~Lease();
    Lease(const Lease&) = delete;
    Lease& operator=(const Lease&) = delete;

    Snapshot* operator->() const {
      return snapshot_.get();
    }
    Snapshot& operator*() const {
      return *snapshot_;
    }

   private:
    const MapAccess access_;
    SnapshotPool& pool_;
    const std::shared_lock<std::shared_mutex> lock_;
    std::unique_ptr<Snapshot> snapshot_;
  };

  Lease take() {
    return Lease(*this);
  }

  /// Waits until no snapshot is leased, and runs `change` on the environment meanwhile. The caller keeps writers out.
  /// If `change` throws, the environment is closed before a reader gets in. LMDB would crash on a half-changed one, and that
  /// crash would mark an intact file as damaged.
  void change_env(const std::function<void()>& change);

 private:
  Env& env_;
  const Tables& tables_;
  std::shared_mutex env_mutex_;  ///< shared by all leases
  Mutex mutex_;
  std::vector<std::unique_ptr<Snapshot>> idle_ GUARDED_BY(mutex_);
};

}  // namespace inkmesh::store
