// The checkpoints of a WalStore: its thread moves the sealed memtable to LMDB, and prepares the freed segment for its next generation.
#include <algorithm>
#include <exception>
#include <utility>

#include "base/prefetch.h"
#include "base/unlocked.h"
#include "store/common/disk_file.h"
#include "store/wal/wal_notes.h"
#include "store/wal/wal_store.h"

namespace inkmesh::store {
namespace {

/// The cache of authors follows the number of active clients. Its limit alone would let a quiet node's memory grow for days.
constexpr std::chrono::minutes kAuthorIdle{10};

/// Only the start, because the processor finds the rest of a long text by itself.
void prefetch(const void* memory, std::size_t bytes) {
  prefetch_lines(memory, std::min(bytes, 4 * kCacheLineBytes));
}

/// A stroke's parts are separate allocations. By the time of its checkpoint all have left the processor's cache, so they are fetched
/// ahead, many at a time.
Append chunk_of(const std::vector<const Append::Item*>& items, std::size_t first, std::size_t size) {
  constexpr std::size_t ahead = 8;
  Append chunk;
  chunk.items.reserve(size);
  for (std::size_t at = first; at < first + size; ++at) {
    if (at + ahead < items.size()) prefetch(items[at + ahead]->stroke.get(), sizeof(Stroke));
    const Stroke& stroke = *items[at]->stroke;
    for (const std::string* const text : {&stroke.channel, &stroke.client, &stroke.data})
      prefetch(text->data(), text->size());
    chunk.items.push_back(*items[at]);
  }
  return chunk;
}

}  // namespace

void WalStore::checkpoint_loop() {
  try {
    while (wait_for_sealed()) {
      WriteOutcome outcome = checkpoint();
      if (outcome.result == WriteResult::ok) outcome = shorten_segments();
      if (outcome.result != WriteResult::ok) set_failure(outcome);
    }
    // The store ends. If this write fails, the next start merely takes the shutdown for a crash.
    if (failure().result == WriteResult::ok) put_meta({{kSegmentsEntry, {}}});
  } catch (const std::exception& error) {
    set_failure({WriteResult::fatal, error.what()});
  }
}

/// Waits for a sealed memtable and seals the active one when it is due. Returns false at the end of the store and after
/// a fatal failure.
bool WalStore::wait_for_sealed() {
  constexpr std::chrono::seconds retry_after{1};
  while (true) {
    {
      MutexLock lock(mutex_);
      if (failure_.result == WriteResult::fatal) return false;
      // At the end of the store the WAL keeps the strokes for which LMDB has no room.
      if (failure_.result == WriteResult::full) return checkpointer_.sleep(lock, retry_after);
      if (sealed_generation_ != 0) return true;
      if (active_.empty()) {
        if (checkpointer_.stopping()) return false;
        checkpointer_.wait(lock);
        continue;
      }
      const auto due = active_since_ + checkpoint_after_;
      if (!checkpointer_.stopping() && Clock::now() < due && !is_next_due_) {
        checkpointer_.wait(lock, due);
        continue;
      }
    }
    const MutexLock wal_lock(wal_mutex_);
    const MutexLock lock(mutex_);
    if (sealed_generation_ == 0 && !active_.empty()) seal();
  }
}

/// Returns the size of a checkpoint's next transaction, after a pause if there is time. `strokes`: of the whole checkpoint.
///
/// The flushes of the WAL queue behind a transaction's writes, so transactions are short, and the pause lets that queue drain. Large
/// transactions write fewer pages for each stroke. They are for a checkpoint that somebody waits for, or that would not end well before
/// the other segment is half full, and for so many channels that each transaction would write much of the index again.
std::size_t WalStore::pace_checkpoint(std::size_t strokes) {
  constexpr std::size_t usual = 512;
  constexpr std::size_t hurried = 4096;
  constexpr std::size_t bytes_max = std::size_t{2}
                                    << 20;  // a MetaEntry waits for the transaction, and all commits for that
  constexpr std::chrono::milliseconds pause{20};
  MutexLock lock(mutex_);
  const std::size_t room = std::min<std::size_t>(sealed_.bytes(), active_segment_bytes_ / 2);
  const bool is_behind = is_next_due_ || active_.bytes() > room / 8 + room / 2 * checkpointed_ / strokes;
  if (checkpoint_waiters_ != 0 || checkpointer_.stopping()) return hurried;
  const std::size_t most = std::clamp<std::size_t>(strokes * bytes_max / (sealed_.bytes() + 1), 1, hurried);
  if (is_behind) return most;
  if (checkpointed_ != 0) checkpointer_.wait(lock, Clock::now() + pause);
  const bool changes_much_of_index = sealed_.channels() > channels_ / 16;
  return std::min(most, changes_much_of_index ? std::max(sealed_.channels(), usual) : usual);
}

/// Writes the sealed memtable to LMDB and frees its segment. After a failure the next call goes on where this one
/// ended.
WriteOutcome WalStore::checkpoint() {
  std::vector<MetaEntry> entries;
  {
    const MutexLock lock(mutex_);
    entries = checkpoint_entries(sealed_generation_, sealed_position_);
  }
  if (WriteOutcome outcome = write_to_tables(entries); outcome.result != WriteResult::ok) return outcome;
  if (WriteOutcome outcome = grow_sealed_segment(); outcome.result != WriteResult::ok) return outcome;
  std::optional<Memtable> freed;  // thousands of strokes: destroyed after the mutex is unlocked
  {
    const MutexLock lock(mutex_);
    freed = std::exchange(sealed_, Memtable(++memtable_id_));
    sealed_generation_ = 0;
    has_backlog_ = false;
    checkpointed_ = 0;
    if (failure_.result == WriteResult::full) failure_ = {};
    if (Clock::now() >= forget_authors_at_) {
      authors_.forget_idle();
      forget_authors_at_ = Clock::now() + kAuthorIdle;
    }
  }
  checkpoint_done_.notify_all();
  return {};
}

/// Before the segment is free, because until then no writer uses its file. Without room on the disk it keeps its usual size.
WriteOutcome WalStore::grow_sealed_segment() {
  const StoreUsage used = usage();
  const SpareRoom spare{free_memory_bytes_.load(std::memory_order_relaxed),
                        used.capacity_bytes - std::min(used.capacity_bytes, used.used_bytes)};
  const MutexLock lock(mutex_);
  const Wal::Written segment = sealed_segment_;
  const std::size_t bytes = next_segment_bytes(segment_bytes_, {segment.bytes, sealed_.logs()}, spare);
  if (bytes == segment_bytes_ || active_.empty() || checkpointer_.stopping()) return {};
  bool flush_failed = false;
  int code = 0;
  {
    const Unlocked unlocked(mutex_);
    code = lengthen_segment(segment.fd, bytes, flush_failed);
  }
  if (code == 0) next_segment_bytes_ = bytes;
  return code == 0 || (means_full(code) && !flush_failed) ? WriteOutcome() : segment_failure(segment.path, code);
}

/// Returns the disk space of grown segments once the load has gone.
WriteOutcome WalStore::shorten_segments() {
  if (!has_noted_size_) return {};
  const MutexLock wal_lock(wal_mutex_);
  {
    const MutexLock lock(mutex_);
    if (sealed_generation_ != 0 || (next_segment_bytes_ != segment_bytes_ && !active_.empty())) return {};
    next_segment_bytes_ = segment_bytes_;
  }
  const int code = wal_.shorten();
  return code == 0 || means_full(code) ? WriteOutcome() : segment_failure(wal_.path(), code);
}

/// Nothing changes a sealed memtable, so it is read without the mutex: publishes and reads do not wait.
std::vector<const Append::Item*> WalStore::sealed_items() const {
  return sealed_.by_channel();
}

/// The last transaction also stores `entries`.
WriteOutcome WalStore::write_to_tables(const std::vector<MetaEntry>& entries) {
  const std::vector<const Append::Item*> items = sealed_items();
  if (items.empty()) return put_meta(entries);
  for (std::size_t size = 0; checkpointed_ < items.size();) {
    if (size == 0) size = pace_checkpoint(items.size());
    size = std::min(size, items.size() - checkpointed_);
    const Append chunk = chunk_of(items, checkpointed_, size);
    const bool is_last = checkpointed_ + size == items.size();
    WriteOutcome outcome = write_lmdb(
        [&](TableStore& lmdb) { return is_last ? lmdb.append_with_meta({&chunk}, entries) : lmdb.append({&chunk}); });
    if (outcome.result == WriteResult::full && size > 1) {
      size /= 2;
      continue;
    }
    if (outcome.result != WriteResult::ok) return outcome;
    checkpointed_ += std::exchange(size, 0);
  }
  return {};
}

}  // namespace inkmesh::store
