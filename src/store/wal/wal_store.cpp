#include "store/wal/wal_store.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <exception>
#include <future>
#include <system_error>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "base/invariant.h"
#include "base/random_seed.h"
#include "base/timer_scale.h"
#include "base/unlocked.h"
#include "inkmesh/resync_reason.h"
#include "store/common/disk_file.h"
#include "store/common/store_fill.h"
#include "store/wal/background_thread.h"
#include "store/wal/wal_notes.h"

namespace inkmesh::store {
namespace {

/// The index takes about 13 us for each channel of a checkpoint, and writers wait for all of it when the WAL is full.
constexpr std::size_t kChannelsPerCheckpoint = 8192;

constexpr std::size_t kCachedAuthorsMax = 32'768;

/// LMDB's pages take up to twice the bytes of strokes that do not compress.
constexpr std::uint64_t kPagesFactor = 2;

/// False for what makes room, or will: removals, gaps and deletions of channels.
bool needs_room(const Stroke& stroke) {
  return !stroke.data.empty() && stroke.channel != kDeletionsChannel;
}

/// Up to so many used bytes the store takes strokes. The last part of the room, 3 % or a MiB, belongs to what makes room:
/// deletions, removals and compaction.
std::uint64_t bytes_for_strokes(const StoreUsage& usage) {
  const std::uint64_t capacity = capacity_of(usage);
  if (capacity == 0) return UINT64_MAX;
  return capacity - std::clamp(std::uint64_t{1} << 20, capacity / 100 * 3, capacity / 100 * 4);
}

bool has_room_for(const std::vector<const Append*>& groups, const StoreUsage& usage) {
  std::uint64_t bytes = 0;
  for (const Append* group : groups) {
    for (const Append::Item& item : group->items)
      bytes += needs_room(*item.stroke) ? stroke_bytes(*item.stroke) : 0;
  }
  return bytes == 0 || usage.used_bytes + kPagesFactor * bytes <= bytes_for_strokes(usage);
}

bool has_gap(const std::vector<const Append*>& groups) {
  return std::any_of(groups.begin(), groups.end(), [](const Append* group) {
    return std::any_of(group->items.begin(), group->items.end(),
                       [](const Append::Item& item) { return item.stroke->gap != nullptr; });
  });
}

bool has_strokes(const std::vector<const Append*>& groups) {
  return std::any_of(groups.begin(), groups.end(), [](const Append* group) { return !group->items.empty(); });
}

/// 0 if the meta entry is missing.
std::uint64_t stored_number(TableStore& lmdb, const char* name) {
  const std::string text = lmdb.meta()[name];
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

MetaEntry lost_records_mark() {
  return {kCompleteMark, std::string(name_of(ResyncReason::lost_records))};
}

/// A backup has no WAL, and resyncs for a reason of its own.
bool is_copied(TableStore& lmdb) {
  return resync_reason(lmdb.meta()[kCompleteMark]) == ResyncReason::copied;
}

/// Returns true if a segment that was in use is missing or shorter. It marks the store at once, because opening the WAL restores the
/// size of the files.
bool mark_if_segment_shrank(TableStore& lmdb, const std::string& folder) {
  if (shorter_segment_bytes(folder) >= stored_number(lmdb, kSegmentsEntry) || is_copied(lmdb)) return false;
  const WriteOutcome outcome = lmdb.put_meta({lost_records_mark()});
  if (outcome.result == WriteResult::fatal) throw StoreError(outcome.detail);
  return true;
}

}  // namespace

// ---- start and end --------------------------------------------------------------------------------------------------

std::unique_ptr<WalStore> open_store(const LmdbSettings& settings) {
  return open_store(open_lmdb_store(settings), settings);
}

std::unique_ptr<WalStore> open_store(std::unique_ptr<TableStore> lmdb, const LmdbSettings& settings) {
  WalSettings wal;
  wal.checkpoint_after = scaled(wal.checkpoint_after);
  wal.folder = settings.path;
  // With a small map the WAL must not hold more than the map has room for.
  constexpr std::uint64_t segment_bytes_min = std::uint64_t{64} << 10;
  wal.segment_bytes = std::clamp(settings.map_size_bytes / 64 / kWalBlockBytes * kWalBlockBytes, segment_bytes_min,
                                 std::uint64_t{wal.segment_bytes});
  return std::make_unique<WalStore>(std::move(lmdb), wal);
}

WalStore::WalStore(std::unique_ptr<TableStore> lmdb, const WalSettings& settings)
    : lmdb_(std::move(lmdb)),
      folder_(settings.folder),
      checkpoint_after_(settings.checkpoint_after),
      segment_bytes_(settings.segment_bytes),
      wal_entry_bytes_max_(settings.segment_bytes / 2),
      wal_damaged_(mark_if_segment_shrank(*lmdb_, folder_)),
      wal_(settings.folder, settings.segment_bytes, stored_number(*lmdb_, kCheckpointEntry)),
      position_(stored_number(*lmdb_, kPositionEntry)),
      active_segment_bytes_(segment_bytes_),
      next_segment_bytes_(segment_bytes_),
      authors_(kCachedAuthorsMax, random_seed()) {
  recover();
  known_usage_ = usage();
  const auto scheduled = std::make_shared<std::promise<int>>();
  std::future<int> error = scheduled->get_future();
  checkpointer_.start([this, scheduled] {
    scheduled->set_value(become_background_thread());
    checkpoint_loop();
  });
  scheduling_error_ = error.get();
}

WalStore::~WalStore() {
  checkpointer_.join();
}

/// All strokes of the WAL go to LMDB at once. If the last process has ended because the disk took no writes, they fail again
/// here, before clients come.
void WalStore::recover() {
  count_stored();
  RecoveredWal recovered = wal_.take_recovered();
  for (const RecoveredWal::Segment& segment : recovered.segments) {
    sealed_position_ = position_;  // the last segment is the active one
    position_ += segment.entries;
  }
  mend_heads(recovered);
  const bool has_holes = recovered.damaged || !follows_lmdb(recovered);
  wal_damaged_ = wal_damaged_ || has_holes || (recovered.is_cut && !is_copied(*lmdb_));
  if (wal_damaged_) waiting_meta_ = {lost_records_mark()};
  // After the restore of an older data.mdb so much is missing that peers must send all of it.
  if (has_holes && !recovered.is_newer) {
    recover_damaged(std::move(recovered));
  } else {
    recover(std::move(recovered.segments));
  }
  test_disk();
}

/// False when strokes are missing between those of LMDB and those of the WAL.
bool WalStore::follows_lmdb(const RecoveredWal& recovered) const {
  std::unordered_map<NameInChannel, Seq, HashNameInChannel> heads;
  for (const RecoveredWal::Segment& segment : recovered.segments) {
    for (const Append::Item& item : segment.items) {
      const Stroke& stroke = *item.stroke;
      const auto [known, is_new] = heads.try_emplace({stroke.channel, stroke.origin}, 0);
      if (is_new) known->second = lmdb_->head(stroke.channel, stroke.origin);
      if (stroke.seq > known->second + 1) return false;
      known->second = std::max(known->second, stroke.seq);
    }
  }
  return true;
}

/// Skips strokes that LMDB has, and those behind missing ones.
void WalStore::recover(std::vector<RecoveredWal::Segment>&& segments) {
  for (const RecoveredWal::Segment& segment : segments) {
    const bool is_last = &segment == &segments.back();
    if (!is_last) sealed_generation_ = segment.generation;
    for (const Append::Item& item : segment.items) {
      const bool is_next = item.stroke->seq == head(item.stroke->channel, item.stroke->origin) + 1;
      if (is_next) add(is_last ? active_ : sealed_, item, cached_author(item.stroke->channel, item.stroke->client));
    }
  }
  checkpoint_recovered();
}

/// Without room in LMDB the WAL keeps the strokes.
void WalStore::checkpoint_recovered() {
  ++checkpoint_waiters_;
  while (failure_.result == WriteResult::ok && (sealed_generation_ != 0 || wal_.has_entries())) {
    if (sealed_generation_ == 0) seal();
    failure_ = checkpoint();
  }
  --checkpoint_waiters_;
  if (failure_.result == WriteResult::fatal) throw StoreError(failure_.detail);
}

/// The strokes behind lost ones are stored, too: perhaps no other node has them. The lost ones count as damaged.
void WalStore::recover_damaged(RecoveredWal&& recovered) {
  Append found;
  found.items = std::move(recovered.behind_damage);
  for (const RecoveredWal::Segment& segment : recovered.segments)
    found.items.insert(found.items.end(), segment.items.begin(), segment.items.end());
  std::sort(found.items.begin(), found.items.end(), [](const Append::Item& a, const Append::Item& b) {
    return std::tie(a.stroke->channel, a.stroke->origin, a.stroke->seq) <
           std::tie(b.stroke->channel, b.stroke->origin, b.stroke->seq);
  });
  WriteOutcome outcome;
  if (!found.items.empty()) outcome = write_lmdb([&](TableStore& lmdb) { return lmdb.append_after_loss(found); });
  // Without room the next entries would overwrite these strokes.
  if (outcome.result != WriteResult::ok) throw StoreError(outcome.detail);
  count_stored();
  checkpoint_recovered();
}

/// A node whose disk takes no writes must not take clients.
void WalStore::test_disk() {
  // A full device below the file system looks like a full disk to LMDB. Only the WAL's flush shows the difference.
  const bool has_lmdb_all = failure_.result == WriteResult::ok;
  bool flush_failed = false;
  const int code = wal_.test_disk(flush_failed);
  WriteOutcome outcome = code == 0 ? WriteOutcome() : wal_failure(code, flush_failed);
  if (has_lmdb_all && outcome.result == WriteResult::ok) {
    // Each start skips a random number of generations, so that the segments of another store never pass for this store's.
    const std::uint64_t generation = wal_.generation() + static_cast<std::uint32_t>(random_seed());
    std::vector<MetaEntry> entries = checkpoint_entries(generation - 1, position_);
    const std::uint64_t kept_bytes = std::min<std::uint64_t>(shorter_segment_bytes(folder_), segment_bytes_);
    entries.push_back({kSegmentsEntry, std::to_string(kept_bytes)});
    outcome = put_meta(entries);
    has_noted_size_ = outcome.result == WriteResult::ok;
    if (has_noted_size_) {
      wal_.skip_to(generation);
      outcome = shorten_segments();
    }
  }
  if (outcome.result != WriteResult::fatal) return;
  throw StoreError(outcome.detail + " The node starts only when the disk takes a test write.");
}

/// While the memtables are empty.
void WalStore::count_stored() {
  const StoreUsage usage = lmdb_->usage();
  strokes_ = usage.strokes;
  channels_ = usage.channels;
}

// ---- writes ---------------------------------------------------------------------------------------------------------

WriteOutcome WalStore::append(const std::vector<const Append*>& groups) {
  const MutexLock append_lock(append_mutex_);
  if (WriteOutcome outcome = failure(); outcome.result != WriteResult::ok) return outcome;
  if (WriteOutcome outcome = write_waiting_meta(); outcome.result != WriteResult::ok) return outcome;
  if (!has_room_for(groups, usage()))
    return {WriteResult::full, "the store is full: the remaining space is for deletions, removals and compaction."};
  // The memtable numbers strokes by their position, so gaps cannot be there. They only come with catch-up.
  if (has_gap(groups) || !has_strokes(groups)) return append_to_lmdb(groups);
  entry_.begin();
  for (const Append* group : groups) {
    for (const Append::Item& item : group->items)
      entry_.add(item);
  }
  return entry_.bytes() > wal_entry_bytes_max_ ? append_to_lmdb(groups) : append_to_wal(groups);
}

/// After a wrong seq the core's numbering cannot be trusted: one seq could get two contents. LMDB checks its appends itself. Also
/// fills entry_authors_, and returns the version of authors_ for which they are valid.
std::uint64_t WalStore::check_seqs(const std::vector<const Append*>& groups) {
  std::unordered_map<NameInChannel, Seq, HashNameInChannel> other_heads;  // of origins that active_ lacks
  entry_authors_.clear();
  const MutexLock lock(mutex_);
  const std::uint64_t version = authors_.version();
  active_.begin_check();
  for (const Append* group : groups) {
    for (const Append::Item& item : group->items) {
      const Stroke& stroke = *item.stroke;
      entry_authors_.push_back(&paged_in_author(stroke.channel, stroke.client));
      Seq* last = active_.checked_head(stroke, entry_authors_.back()->hint);
      if (last == nullptr) {
        const auto [known, is_new] = other_heads.try_emplace({stroke.channel, stroke.origin}, 0);
        last = &known->second;
        if (is_new) {
          const Unlocked unlocked(mutex_);
          *last = head(stroke.channel, stroke.origin);
        }
      }
      if (stroke.seq != *last + 1) {
        const std::string place = stroke.channel + " " + stroke.origin + " " + std::to_string(stroke.seq);
        require(false, ("append of " + place + " where the head is " + std::to_string(*last)).c_str());
      }
      *last = stroke.seq;
    }
  }
  return version;
}

/// For entry_. Returns false when LMDB takes no strokes.
bool WalStore::make_room_in_wal() {
  while (!wal_.fits(entry_)) {
    if (!wait_for_checkpoint()) return false;
    const MutexLock lock(mutex_);
    if (sealed_generation_ == 0) seal();
  }
  return true;
}

WriteOutcome WalStore::append_to_wal(const std::vector<const Append*>& groups) {
  const MutexLock wal_lock(wal_mutex_);
  if (!make_room_in_wal()) return failure();
  const std::uint64_t version = check_seqs(groups);
  bool flush_failed = false;
  if (const int code = wal_.append(entry_, flush_failed); code != 0) return wal_failure(code, flush_failed);
  ++position_;
  WriteOutcome outcome;
  const MutexLock lock(mutex_);
  if (active_.empty()) checkpointer_.wake();
  auto found = entry_authors_.begin();
  for (const Append* group : groups) {
    for (const Append::Item& item : group->items) {
      const Stroke& stroke = *item.stroke;
      CachedAuthor& author = authors_.version() == version ? **found : cached_author(stroke.channel, stroke.client);
      ++found;
      if (add(active_, item, author)) outcome.duplicates.push_back(stroke.channel);
    }
  }
  const bool is_running = sealed_generation_ != 0;
  if (active_.channels() >= kChannelsPerCheckpoint || (is_running && wal_.is_half_full())) {
    is_next_due_ = true;
    has_backlog_ = is_running;
    checkpointer_.wake();
  }
  return outcome;
}

WriteOutcome WalStore::append_to_lmdb(const std::vector<const Append*>& groups) {
  const MutexLock wal_lock(wal_mutex_);
  if (!checkpoint_all()) return failure();
  const std::vector<MetaEntry> entries = checkpoint_entries(wal_.generation() - 1, position_ + 1);
  WriteOutcome outcome = write_lmdb([&](TableStore& lmdb) { return lmdb.append_with_meta(groups, entries); });
  if (outcome.result == WriteResult::fatal) set_failure(outcome);
  if (outcome.result != WriteResult::ok) return outcome;
  ++position_;
  const MutexLock lock(mutex_);
  count_stored();
  for (const Append* group : groups) {
    for (const Append::Item& item : group->items)
      raise_highest_op(*item.stroke);
  }
  return outcome;
}

WriteOutcome WalStore::repair(const Repair& repair) {
  const MutexLock wal_lock(wal_mutex_);
  // LMDB can overwrite a stroke only after it has it.
  if (!checkpoint_all()) return failure();
  WriteOutcome outcome = write_lmdb([&](TableStore& lmdb) { return lmdb.repair(repair); });
  const MutexLock lock(mutex_);
  for (const StrokePtr& stroke : repair.strokes)
    raise_highest_op(*stroke);
  return outcome;
}

WriteOutcome WalStore::put_meta(const std::vector<MetaEntry>& entries) {
  return write_lmdb([&](TableStore& lmdb) { return lmdb.put_meta(entries); });
}

/// Returns true if the store has another stroke with this op.
bool WalStore::add(Memtable& memtable, const Append::Item& item, CachedAuthor& author) {
  const Stroke& stroke = *item.stroke;
  if (active_.empty()) active_since_ = Clock::now();
  const bool is_first = stroke.seq == 1 && !active_.has_channel(stroke.channel) &&
                        !sealed_.has_channel(stroke.channel) && !lmdb_->has_channel(stroke.channel);
  if (is_first) ++channels_;
  ++strokes_;
  const bool duplicate = stroke.op <= author.highest_op && knows_op(stroke);
  author.highest_op = std::max(author.highest_op, stroke.op);
  if (duplicate == stroke.duplicate) {
    memtable.add(item, author.hint);
  } else {
    auto marked = std::make_shared<Stroke>(stroke);
    marked->duplicate = duplicate;
    memtable.add({std::move(marked), item.running_hash}, author.hint);
  }
  return duplicate;
}

bool WalStore::knows_op(const Stroke& stroke) const {
  return sealed_.find_op(stroke.channel, stroke.client, stroke.op) != nullptr ||
         active_.find_op(stroke.channel, stroke.client, stroke.op) != nullptr ||
         lmdb_->find_op(stroke.channel, stroke.client, stroke.op);
}

/// Like cached_author(), but unlocks the mutex while the disk works, because the node's loop may wait for it.
CachedAuthor& WalStore::paged_in_author(const Channel& channel, const ClientName& client) {
  if (CachedAuthor* author = authors_.find(channel, client)) return *author;
  {
    const Unlocked unlocked(mutex_);
    lmdb_->highest_op(channel, client);
  }
  return cached_author(channel, client);
}

/// The mutex keeps strokes from moving to LMDB meanwhile.
CachedAuthor& WalStore::cached_author(const Channel& channel, const ClientName& client) {
  if (CachedAuthor* author = authors_.find(channel, client)) return *author;
  const Op highest = std::max(
      {lmdb_->highest_op(channel, client), sealed_.highest_op(channel, client), active_.highest_op(channel, client)});
  return authors_.insert(channel, client, {highest});
}

/// For a stroke that LMDB has.
void WalStore::raise_highest_op(const Stroke& stroke) {
  const auto raise = [&](const ClientName& client, Op op) REQUIRES(mutex_) {
    if (CachedAuthor* author = authors_.find(stroke.channel, client))
      author->highest_op = std::max(author->highest_op, op);
  };
  if (stroke.gap == nullptr) return raise(stroke.client, stroke.op);
  for (const auto& [client, ops] : stroke.gap->ops.entries())
    raise(client, ops.back().last);
}

/// While the other segment is free.
void WalStore::seal() {
  std::swap(sealed_, active_);
  sealed_generation_ = wal_.generation();
  sealed_position_ = position_;
  sealed_segment_ = wal_.last_written();
  is_next_due_ = false;
  active_segment_bytes_ = std::exchange(next_segment_bytes_, segment_bytes_);
  wal_.next_segment(active_segment_bytes_);
  checkpointer_.wake();
}

/// Waits until the other segment is free. Returns false when LMDB takes no strokes. Unlocks the WAL meanwhile, because
/// the checkpoint thread may need it.
bool WalStore::wait_for_checkpoint() {
  wal_mutex_.unlock();
  bool is_free = false;
  {
    MutexLock lock(mutex_);
    ++checkpoint_waiters_;
    checkpointer_.wake();
    checkpoint_done_.wait(
        lock, [this]() REQUIRES(mutex_) { return sealed_generation_ == 0 || failure_.result != WriteResult::ok; });
    --checkpoint_waiters_;
    is_free = failure_.result == WriteResult::ok;
  }
  wal_mutex_.lock();
  return is_free;
}

/// Waits until LMDB has all strokes. Returns false when it takes none.
bool WalStore::checkpoint_all() {
  while (true) {
    if (!wait_for_checkpoint()) return false;
    const MutexLock lock(mutex_);
    if (sealed_generation_ != 0) continue;
    if (active_.empty()) return true;
    seal();
  }
}

WriteOutcome WalStore::clear_wal() {
  const MutexLock wal_lock(wal_mutex_);
  if (!checkpoint_all()) return failure();
  // From here on recovery ignores all entries: a crash between the zeros is no damage.
  WriteOutcome outcome = put_meta(checkpoint_entries(wal_.generation(), position_));
  if (outcome.result != WriteResult::ok) return outcome;
  wal_.next_segment();
  bool flush_failed = false;
  const int code = wal_.clear(flush_failed);
  if (code == 0) return {};
  if (flush_failed || !means_full(code)) return wal_failure(code, flush_failed);
  return {WriteResult::full, "the disk has no space to overwrite the journals (" +
                                 std::generic_category().message(code) + "). Free " +
                                 std::to_string((wal_.total_bytes() >> 20U) + 1) +
                                 " MiB on it, and wait up to an hour or restart the node."};
}

/// Waits until LMDB has the strokes that are stored now. Others may be written meanwhile. Returns false when LMDB takes none.
bool WalStore::checkpoint_stored() {
  const MutexLock wal_lock(wal_mutex_);
  if (!wait_for_checkpoint()) return false;
  {
    const MutexLock lock(mutex_);
    if (sealed_generation_ == 0 && !active_.empty()) seal();
  }
  return wait_for_checkpoint();
}

/// For the errno of a failed flush, or of another call that did not merely lack room.
WriteOutcome WalStore::segment_failure(const std::string& path, int code) {
  // Without room a file system refuses a write. If a flush lacks it, the device below has none, like a thin volume.
  return {WriteResult::fatal,
          path + ": " + std::generic_category().message(code) +
              (means_full(code) ? ". The device below its file system has no space." : advice(code, path))};
}

WriteOutcome WalStore::wal_failure(int code, bool flush_failed) {
  if (!flush_failed && means_full(code)) {
    return {WriteResult::full, wal_.path() + ": " + std::generic_category().message(code) +
                                   ". Free space on its disk: the node then accepts strokes again, without a restart."};
  }
  WriteOutcome outcome = segment_failure(wal_.path(), code);
  set_failure(outcome);
  return outcome;
}

WriteOutcome WalStore::failure() const {
  const MutexLock lock(mutex_);
  return failure_;
}

void WalStore::set_failure(const WriteOutcome& outcome) {
  const MutexLock lock(mutex_);
  if (failure_.result != WriteResult::fatal) failure_ = outcome;
  has_backlog_ = false;  // writers are refused now, and should hear that soon
  checkpoint_done_.notify_all();
}

WriteOutcome WalStore::write_lmdb(const std::function<WriteOutcome(TableStore&)>& write) {
  if (WriteOutcome outcome = write_waiting_meta(); outcome.result != WriteResult::ok) return outcome;
  WriteOutcome outcome = write(*lmdb_);
  const MutexLock lock(usage_mutex_);
  lmdb_usage_.reset();
  return outcome;
}

/// Otherwise a checkpoint or an append could hide that strokes were lost.
WriteOutcome WalStore::write_waiting_meta() {
  const MutexLock lock(waiting_mutex_);
  if (waiting_meta_.empty()) return {};
  WriteOutcome outcome = lmdb_->put_meta(waiting_meta_);
  if (outcome.result == WriteResult::ok) waiting_meta_.clear();
  return outcome;
}

// ---- compaction, the check and the state ----------------------------------------------------------------------------

Compacted WalStore::compact(const Compact& compact) {
  // Strokes that LMDB lacks could neither remove others nor be removed.
  const bool all = checkpoint_channels({compact.channel});
  {
    const MutexLock lock(mutex_);
    check_alive();
  }
  Compacted answer = lmdb_->compact(compact);
  answer.done = answer.done && all;
  count_erased({0, answer.removed});
  return answer;
}

/// The strokes of a damaged log go to LMDB, from memory.
std::optional<Checked> WalStore::check_part(const std::string& from) {
  if (from.empty()) check_files();
  std::optional<Checked> part = lmdb_->check_part(from);
  if (part && part->next.empty()) check_files();
  if (!part || !from.empty() || damaged_segment(is_intact).empty()) return part;
  ++part->damaged;
  checkpoint_stored();
  return part;
}

void WalStore::check_files() {
  try {
    lmdb_->check_files();
    {
      const MutexLock wal_lock(wal_mutex_);
      wal_.check_files();
    }
    if (const std::string path = damaged_segment(has_both_ends); !path.empty())
      throw_file_changed(path, "was overwritten");
  } catch (const StoreError& error) {
    // If only the WAL has changed, this saves its strokes from memory.
    const MutexLock append_lock(append_mutex_);
    checkpoint_stored();
    set_failure({WriteResult::fatal, error.what()});
    throw;
  }
  const MutexLock lock(mutex_);
  check_alive();
}

WriteOutcome WalStore::test_write() {
  const MutexLock wal_lock(wal_mutex_);
  if (WriteOutcome outcome = failure(); outcome.result == WriteResult::fatal) return outcome;
  bool flush_failed = false;
  const int code = wal_.test_write(flush_failed);
  return code == 0 ? WriteOutcome() : wal_failure(code, flush_failed);
}

/// The path of a segment that recovery would need, and that is not right. Empty: there is none.
std::string WalStore::damaged_segment(bool (*is_right)(const Wal::Written&)) {
  std::array<Wal::Written, 2> written;
  const auto is_needed = [this](const Wal::Written& segment) {
    const MutexLock wal_lock(wal_mutex_);
    const MutexLock lock(mutex_);
    return segment.generation == wal_.generation() || segment.generation == sealed_generation_;
  };
  {
    const MutexLock wal_lock(wal_mutex_);
    written = wal_.written();
  }
  // A segment may be used anew while it is read.
  for (const Wal::Written& segment : written) {
    if (is_needed(segment) && !is_right(segment) && is_needed(segment)) return segment.path;
  }
  return {};
}

std::map<std::string, std::string> WalStore::meta() {
  auto entries = lmdb_->meta();
  {
    const MutexLock lock(waiting_mutex_);
    for (const MetaEntry& entry : waiting_meta_)
      entries[entry.name] = entry.value;
  }
  entries.erase(kCheckpointEntry);
  entries.erase(kPositionEntry);
  entries.erase(kSegmentsEntry);
  entries.erase(kDeletedEntry);
  return entries;
}

StoreUsage WalStore::usage() {
  constexpr std::chrono::milliseconds copy_lasts{200};
  StoreUsage usage;
  {
    const MutexLock lock(usage_mutex_);
    const auto now = Clock::now();
    if (!lmdb_usage_ || now - usage_at_ > copy_lasts) {
      lmdb_usage_ = lmdb_->usage();
      usage_at_ = now;
      const MutexLock known_lock(known_mutex_);
      known_lmdb_usage_ = *lmdb_usage_;
    }
    usage = *lmdb_usage_;
  }
  const MutexLock lock(mutex_);
  return with_memtables(usage);
}

StoreUsage WalStore::last_usage() {
  if (!lock_unless_stuck()) {
    const MutexLock known_lock(known_mutex_);
    return known_usage_;
  }
  const MutexLock known_lock(known_mutex_);
  known_usage_ = with_memtables(known_lmdb_usage_);
  mutex_.unlock();
  return known_usage_;
}

/// The holder of the mutex sometimes reads LMDB's map, and a page fault lasts as long as the disk hangs. Only the first caller waits.
bool WalStore::lock_unless_stuck() {
  constexpr std::chrono::milliseconds patience{200};
  const bool was_stuck = is_stuck_.load(std::memory_order_relaxed);
  const bool is_locked = mutex_.try_lock_for(was_stuck ? std::chrono::milliseconds(0) : patience);
  if (is_locked == was_stuck) is_stuck_.store(!is_locked, std::memory_order_relaxed);
  return is_locked;
}

StoreUsage WalStore::with_memtables(StoreUsage usage) const {
  usage.strokes = strokes_;
  usage.channels = channels_;
  usage.used_bytes += kPagesFactor * (active_.bytes() + sealed_.bytes());
  return usage;
}

}  // namespace inkmesh::store
