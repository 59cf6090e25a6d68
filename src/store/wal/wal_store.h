// A node's store: a write-ahead log (WAL) before an LmdbStore.
//
//   append() --> WAL, one write and one flush --> active memtable --> Committed
//                                                       |
//                                  a segment is full, or its first stroke is 5 s old
//                                                       v
//                                                sealed memtable --> LMDB, by a thread of its own (a checkpoint)
//
// Readers see the memtables and LMDB as one. When LMDB is full, strokes stay in the WAL and appends are refused.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "base/worker.h"
#include "store/common/disk_store.h"
#include "store/lmdb/lmdb_store.h"
#include "store/wal/author_cache.h"
#include "store/wal/memtable.h"
#include "store/wal/segment_size.h"
#include "store/wal/wal.h"

namespace inkmesh::store {

struct WalSettings {
  std::string folder;
  std::size_t segment_bytes = std::size_t{8} << 20;  ///< the usual size, see segment_size.h
  /// How long a stroke waits for others before a checkpoint.
  std::chrono::milliseconds checkpoint_after{5'000};
};

class WalStore final : public DiskStore {
 public:
  /// `lmdb`: an LmdbStore, or a substitute in tests. Throws StoreError.
  WalStore(std::unique_ptr<TableStore> lmdb, const WalSettings& settings);
  /// Checkpoints everything, unless LMDB is full.
  ~WalStore() override;

  WriteOutcome append(const std::vector<const Append*>& groups) override;
  std::uint64_t position() const override {
    return position_;
  }
  WriteOutcome repair(const Repair& repair) override;
  WriteOutcome put_meta(const std::vector<MetaEntry>& entries) override;
  std::map<std::string, std::string> meta() override;
  IndexAnswer ask(const IndexQuery& query) override;
  std::optional<ChangePage> changes(const ChangesWanted& wanted) override;
  std::optional<CopyPage> copies(const CopiesWanted& wanted) override;
  std::optional<NamePage> names(const NamesWanted& wanted) override;
  std::optional<std::vector<std::uint64_t>> drawing_sizes(const std::vector<Channel>& channels) override;
  std::optional<SizePage> sizes(const SizesWanted& wanted) override;
  bool await_tables(MonotonicMs asked_ms) override;
  Seq head(const Channel& channel, std::string_view origin) const override;
  bool has_channel(const Channel& channel) const override;
  ReadDone read(const Read& read) override;
  std::optional<KnownOp> find_op(const Channel& channel, const ClientName& client, Op op) override;
  Op highest_op(const Channel& channel, const ClientName& client) override;
  StoreUsage usage() override;
  StoreUsage last_usage() override;
  Compacted compact(const Compact& compact) override;
  Erased erase(const Channel& channel) override;
  std::optional<Checked> check_part(const std::string& from) override;
  void check_files() override;
  WriteOutcome test_write() override;
  std::string rewrite(const ContinueRewrite& go_on) override;
  std::string pack_old_records(const ContinueRewrite& go_on) override;
  std::string measure(const ContinueRewrite& go_on) override;

  /// True if find_op() would find nothing, and the store knows that without its disk. It mostly does after a find_op() for the client.
  bool is_new_op(const Channel& channel, const ClientName& client, Op op);

  /// True while a checkpoint runs and enough for the next one has arrived already. If writers do not slow down, the other half of the
  /// segment fills up, and append() waits for the checkpoint. Any thread.
  bool has_backlog() const {
    return has_backlog_.load(std::memory_order_relaxed);
  }

  /// The memory that the node has to spare, in bytes. Segments grow only within a part of it, and not before the first call. Any thread.
  void set_free_memory(std::uint64_t bytes) {
    free_memory_bytes_.store(bytes, std::memory_order_relaxed);
  }

  /// True when entries of the WAL were missing at the start. The store's complete mark is then replaced.
  bool wal_damaged() const {
    return wal_damaged_;
  }
  /// 0, or the errno with which the system has refused to let checkpoints yield to other threads (background_thread.h). They work all
  /// the same, but delay strokes more.
  int scheduling_error() const {
    return scheduling_error_;
  }

 private:
  using Clock = std::chrono::steady_clock;

  /// Moves all strokes to LMDB and overwrites the WAL with zeros: nothing is left in it of deleted strokes.
  WriteOutcome clear_wal();

  // The start: no other thread uses the object yet.
  void recover() NO_THREAD_SAFETY_ANALYSIS;
  bool follows_lmdb(const RecoveredWal& recovered) const;
  void recover(std::vector<RecoveredWal::Segment>&& segments) NO_THREAD_SAFETY_ANALYSIS;
  void checkpoint_recovered() NO_THREAD_SAFETY_ANALYSIS;
  void mend_heads(const RecoveredWal& recovered);
  void recover_damaged(RecoveredWal&& recovered) NO_THREAD_SAFETY_ANALYSIS;
  void test_disk() NO_THREAD_SAFETY_ANALYSIS;

  // The writer's thread.
  std::uint64_t check_seqs(const std::vector<const Append*>& groups) REQUIRES(wal_mutex_);
  bool make_room_in_wal() REQUIRES(wal_mutex_);
  WriteOutcome append_to_wal(const std::vector<const Append*>& groups);
  WriteOutcome append_to_lmdb(const std::vector<const Append*>& groups);
  bool add(Memtable& memtable, const Append::Item& item, CachedAuthor& author) REQUIRES(mutex_);
  bool knows_op(const Stroke& stroke) const REQUIRES(mutex_);
  void raise_highest_op(const Stroke& stroke) REQUIRES(mutex_);
  void seal() REQUIRES(wal_mutex_, mutex_);
  bool checkpoint_all() REQUIRES(wal_mutex_);
  WriteOutcome wal_failure(int code, bool flush_failed) REQUIRES(wal_mutex_);
  void count_stored() REQUIRES(mutex_);

  // The checkpoint thread.
  void checkpoint_loop();
  bool wait_for_sealed();
  WriteOutcome checkpoint();
  WriteOutcome write_to_tables(const std::vector<MetaEntry>& entries);
  std::vector<const Append::Item*> sealed_items() const NO_THREAD_SAFETY_ANALYSIS;
  std::size_t pace_checkpoint(std::size_t strokes);
  WriteOutcome grow_sealed_segment();

  // Any thread.
  WriteOutcome write_lmdb(const std::function<WriteOutcome(TableStore&)>& write);
  WriteOutcome write_waiting_meta();
  WriteOutcome shorten_segments();
  static WriteOutcome segment_failure(const std::string& path, int code);
  WriteOutcome failure() const;
  void set_failure(const WriteOutcome& outcome);
  bool wait_for_checkpoint() REQUIRES(wal_mutex_);
  bool checkpoint_stored();
  bool checkpoint_channels(const std::vector<Channel>& channels);
  NewerStrokes in_memtables(const IndexQuery& query) const;
  void count_erased(const GivenAway& gone);
  std::string damaged_segment(bool (*is_right)(const Wal::Written&));
  bool lock_unless_stuck() INKMESH_THREAD_SAFETY(try_acquire_capability(true, mutex_)) NO_THREAD_SAFETY_ANALYSIS;
  StoreUsage with_memtables(StoreUsage usage) const REQUIRES(mutex_);
  void check_alive() const REQUIRES(mutex_);
  CachedAuthor& cached_author(const Channel& channel, const ClientName& client) REQUIRES(mutex_);
  CachedAuthor& paged_in_author(const Channel& channel, const ClientName& client) REQUIRES(mutex_);
  Strokes read_memtables(const Read& read) const;
  RangeSet forgotten_in_memtables(const Channel& channel) const;
  void add_memtable_strokes(const Read& read, const Strokes& strokes, ReadDone& done) const;

  const std::unique_ptr<TableStore> lmdb_;
  const std::string folder_;
  const std::chrono::milliseconds checkpoint_after_;
  const std::size_t segment_bytes_;        ///< the usual size
  const std::size_t wal_entry_bytes_max_;  ///< larger ones go to LMDB at once
  bool wal_damaged_ = false;
  bool has_noted_size_ = false;  ///< LMDB has the usual size of segments. An earlier run may have left a larger one
  int scheduling_error_ = 0;

  // The writer's thread only.
  WalEntryWriter entry_;
  std::vector<CachedAuthor*> entry_authors_;  ///< of each stroke in entry_

  /// Held during append(), so that check_files() can stop appends. Locked before wal_mutex_.
  Mutex append_mutex_;
  /// Held while the WAL is written. Locked before mutex_.
  Mutex wal_mutex_;
  Wal wal_ GUARDED_BY(wal_mutex_);
  std::atomic<std::uint64_t> position_{0};  ///< changed only with wal_mutex_

  mutable Mutex mutex_;
  ConditionVariable checkpoint_done_;
  unsigned checkpoint_waiters_ GUARDED_BY(mutex_) = 0;
  std::uint64_t memtable_id_ GUARDED_BY(mutex_) = 2;        ///< the last one in use
  Memtable active_ GUARDED_BY(mutex_) = Memtable(1);        ///< the strokes of the WAL's current segment
  Memtable sealed_ GUARDED_BY(mutex_) = Memtable(2);        ///< the strokes of the other segment, until LMDB has them
  std::uint64_t sealed_generation_ GUARDED_BY(mutex_) = 0;  ///< of that segment; 0: it is free
  std::uint64_t sealed_position_ GUARDED_BY(mutex_) = 0;    ///< position() after its last entry
  Wal::Written sealed_segment_ GUARDED_BY(mutex_);          ///< without bytes if it is from before the start
  std::size_t active_segment_bytes_ GUARDED_BY(mutex_);     ///< the size of the current segment,
  std::size_t next_segment_bytes_ GUARDED_BY(mutex_);       ///< and of the other one, once that is free
  Clock::time_point active_since_ GUARDED_BY(mutex_);       ///< when active_ got its first stroke
  bool is_next_due_ GUARDED_BY(mutex_) = false;   ///< active_ is checkpointed as soon as the other segment is free
  std::uint64_t strokes_ GUARDED_BY(mutex_) = 0;  ///< stored, in all places
  std::uint64_t channels_ GUARDED_BY(mutex_) = 0;
  AuthorCache authors_ GUARDED_BY(mutex_);
  Clock::time_point forget_authors_at_ GUARDED_BY(mutex_);
  std::atomic<std::uint64_t> free_memory_bytes_{0};
  std::atomic<bool> has_backlog_{false};  ///< changed only with mutex_
  /// Why LMDB takes no strokes: full (tried again each second) or fatal (for good).
  WriteOutcome failure_ GUARDED_BY(mutex_);

  Mutex waiting_mutex_;
  /// Entries for which LMDB has had no room since the start. They come before all later writes.
  std::vector<MetaEntry> waiting_meta_ GUARDED_BY(waiting_mutex_);

  std::size_t checkpointed_ = 0;  ///< strokes of sealed_ that LMDB has; the checkpoint thread only

  /// Held during await_tables(). Locked before all others.
  Mutex awaiting_mutex_;
  MonotonicMs awaited_ms_ GUARDED_BY(awaiting_mutex_) = 0;  ///< when its last checkpoint began

  Mutex usage_mutex_;
  std::optional<StoreUsage> lmdb_usage_ GUARDED_BY(usage_mutex_);  ///< a copy, as of usage_at_
  Clock::time_point usage_at_ GUARDED_BY(usage_mutex_);

  // For callers that must not wait for the disk.
  std::atomic<bool> is_stuck_{false};  ///< the last lock_unless_stuck() has failed
  Mutex known_mutex_;                  ///< locked after all others
  StoreUsage known_lmdb_usage_ GUARDED_BY(known_mutex_);
  StoreUsage known_usage_ GUARDED_BY(known_mutex_);  ///< the last result of last_usage()

  Worker checkpointer_{"store-lmdb", mutex_};
};

/// Opens or creates the store of a node. Throws StoreError.
std::unique_ptr<WalStore> open_store(const LmdbSettings& settings);
/// `lmdb`: opened with these settings.
std::unique_ptr<WalStore> open_store(std::unique_ptr<TableStore> lmdb, const LmdbSettings& settings);

}  // namespace inkmesh::store
