// The reads of a WalStore. Each looks into the memtables first and into LMDB second. So it finds a stroke that moves from one to the
// other at least once.
#include <algorithm>
#include <unordered_map>
#include <utility>

#include "model/gaps.h"
#include "model/removal_marks.h"
#include "store/wal/wal_store.h"

namespace inkmesh::store {

/// After a fatal failure readers must notice it too: the process has to end.
void WalStore::check_alive() const {
  if (failure_.result == WriteResult::fatal) throw StoreError(failure_.detail);
}

ReadDone WalStore::read(const Read& read) {
  // Before LMDB: a removal may move there.
  const RangeSet forgotten = forgotten_in_memtables(read.channel);
  const Strokes strokes = read.removed == Read::Removed::alone ? Strokes() : read_memtables(read);
  ReadDone done = lmdb_->read(read);
  done.forgotten.add(forgotten);
  if (read.since) {
    for (const StrokePtr& stroke : strokes) {
      const bool follows = stroke->seq == done.after.at(stroke->origin) + 1;
      if (follows && stroke->ts < *read.since) done.after.set(stroke->origin, stroke->seq);
    }
  }
  if (!strokes.empty()) add_memtable_strokes(read, strokes, done);
  if (read.removed == Read::Removed::none) return done;
  // LMDB knows neither the latest removals nor the latest strokes.
  for (StrokePtr& stroke : done.strokes) {
    if (stroke->gap == nullptr && core::is_forgotten(done.forgotten, stroke->origin, stroke->seq))
      stroke = core::part_of_gap(*stroke, stroke->seq, stroke->seq, stroke->removes);
  }
  return done;
}

/// The strokes that removals on their way to LMDB remove permanently.
RangeSet WalStore::forgotten_in_memtables(const Channel& channel) const {
  RangeSet forgotten;
  const MutexLock lock(mutex_);
  sealed_.add_forgotten(channel, forgotten);
  active_.add_forgotten(channel, forgotten);
  return forgotten;
}

Strokes WalStore::read_memtables(const Read& read) const {
  // One stroke more than fits shows that there is more. Where `since` lies is not known yet.
  const bool all = read.since || read.limit_strokes == SIZE_MAX;
  const std::size_t max = all ? SIZE_MAX : std::max<std::size_t>(read.limit_strokes, 1) + 1;
  const Cursor start;
  const Cursor& after = read.since ? start : read.after;
  Strokes strokes;
  const MutexLock lock(mutex_);
  check_alive();
  for (const Memtable* const table : {&sealed_, &active_})
    table->read(read.channel, after, read.upto, read.only, max, strokes);
  return strokes;
}

/// Adds what follows the strokes of LMDB, origin by origin, and applies the limits of the read again.
void WalStore::add_memtable_strokes(const Read& read, const Strokes& strokes, ReadDone& done) const {
  std::unordered_map<std::string_view, Seq> heads;
  for (const StrokePtr& stroke : done.strokes)
    heads[stroke->origin] = stroke->seq;
  // An origin's strokes end before its damaged one.
  for (const ReadDone::Damaged& record : done.damaged)
    heads[record.origin] = kNumberMax;
  Strokes all = std::move(done.strokes);
  const std::size_t of_lmdb = all.size();
  // With `more`, LMDB's answer ends within this origin or just before the next.
  const Origin last_origin = done.more ? all.back()->origin : Origin();
  for (const StrokePtr& stroke : strokes) {
    if (done.more && stroke->origin > last_origin) continue;
    const auto [head, is_new] = heads.try_emplace(stroke->origin, 0);
    if (is_new) head->second = done.after.at(stroke->origin);
    if (stroke->seq != head->second + 1) continue;
    head->second = stroke->seq;
    all.push_back(stroke);
  }
  if (all.size() > of_lmdb) {
    std::stable_sort(all.begin(), all.end(),
                     [](const StrokePtr& a, const StrokePtr& b) { return a->origin < b->origin; });
  }
  done.strokes.clear();
  Page page(read, done);
  for (StrokePtr& stroke : all) {
    if (page.add(std::move(stroke))) continue;
    done.more = true;
    return;
  }
}

std::optional<KnownOp> WalStore::find_op(const Channel& channel, const ClientName& client, Op op) {
  std::optional<KnownOp> pending;
  {
    const MutexLock lock(mutex_);
    check_alive();
    if (op > paged_in_author(channel, client).highest_op) return std::nullopt;
    const Stroke* stroke = sealed_.find_op(channel, client, op);
    if (stroke == nullptr) stroke = active_.find_op(channel, client, op);
    if (stroke != nullptr) pending = KnownOp::of(*stroke);
  }
  if (auto stored = lmdb_->find_op(channel, client, op)) return stored;
  return pending;
}

bool WalStore::is_new_op(const Channel& channel, const ClientName& client, Op op) {
  if (!lock_unless_stuck()) return false;
  const CachedAuthor* const author = authors_.find(channel, client);
  const bool is_new = author != nullptr && op > author->highest_op;
  mutex_.unlock();
  return is_new;
}

Op WalStore::highest_op(const Channel& channel, const ClientName& client) {
  const MutexLock lock(mutex_);
  check_alive();
  return cached_author(channel, client).highest_op;
}

Seq WalStore::head(const Channel& channel, std::string_view origin) const {
  {
    const MutexLock lock(mutex_);
    if (const Seq seq = active_.head(channel, origin); seq != 0) return seq;
    if (const Seq seq = sealed_.head(channel, origin); seq != 0) return seq;
  }
  return lmdb_->head(channel, origin);
}

bool WalStore::has_channel(const Channel& channel) const {
  {
    const MutexLock lock(mutex_);
    if (active_.has_channel(channel) || sealed_.has_channel(channel)) return true;
  }
  return lmdb_->has_channel(channel);
}

}  // namespace inkmesh::store
