#include "store/lmdb/lmdb_store.h"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <exception>
#include <functional>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/invariant.h"
#include "base/mutex.h"
#include "base/random_seed.h"
#include "model/gaps.h"
#include "model/idempotency_keys.h"
#include "model/removal_marks.h"
#include "store/common/disk_file.h"
#include "store/lmdb/deleted_mark.h"
#include "store/lmdb/index_records.h"
#include "store/lmdb/lmdb_store_class.h"
#include "store/lmdb/page_guard.h"
#include "store/lmdb/run_reader.h"
#include "store/lmdb/store_upgrade.h"

namespace inkmesh::store {
namespace {

constexpr std::uint64_t kMapBytesMin = std::uint64_t{256} << 10;
/// Compaction commits, and lets other writers in, once it has read this much.
constexpr std::size_t kCompactedBytesMax = std::size_t{4} << 20;
constexpr std::size_t kCompactedStrokesMax = 4096;
/// The distance between the running hashes that are remembered, and so what a compaction may read before a removed stroke.
constexpr Seq kHashStrokes = 1024;
/// Their removal must fit into a record. It causes the next compaction, which finds the others.
constexpr std::size_t kDuplicateRangesMax = 1000;

/// The disk has no room for a larger data.mdb.
struct FileCannotGrow : LmdbError {
  using LmdbError::LmdbError;
};

}  // namespace

LmdbStore::LmdbStore(const LmdbSettings& settings)
    : env_(settings.path, settings.map_size_bytes, settings.reads_ahead),
      snapshots_(env_, tables_),
      history_(snapshots_, tables_, [this](const auto& fill) { return write(fill); }),
      identity_(settings) {
  open_tables();
  clear_dead_readers();
  open_check();
  open_index(settings);
  const MutexLock lock(write_mutex_);
  reserves_ahead_ = true;
  reserved_bytes_ = 0;
}

void LmdbStore::open_check() {
  check_ = std::make_unique<StoreCheck>(env_, snapshots_, tables_, *this, erasing_,
                                        [this](const auto& fill) { return write(fill); });
}

/// A node must be able to start and read on a full disk.
void LmdbStore::open_tables() {
  try {
    open_tables(true);
  } catch (const LmdbError& error) {
    if (error.code != MDB_MAP_FULL && !means_full(error.code)) throw;
    if (env_.has_given_up()) env_.reopen();
    open_tables(false);
  }
}

/// Also when the environment was opened again. The handles are the same then, and other threads may be reading them.
void LmdbStore::open_tables(bool has_room) {
  const std::uint64_t last_commit = env_.info().me_last_txnid;
  Tables tables;
  WriteTxn txn(env_);
  tables.process = epoch_from_bits(random_seed());
  MDB_dbi root = 0;
  check(mdb_dbi_open(txn.get(), nullptr, 0, &root), "cannot open the root table");
  const bool is_new = entry_count(txn.get(), root) == 0;
  const unsigned flags = has_room ? MDB_CREATE : 0;
  const int code = mdb_dbi_open(txn.get(), "meta", is_new ? flags : 0, &tables.meta);
  if (code == MDB_NOTFOUND && is_new) throw LmdbError(ENOSPC, "cannot make the tables");
  if (code == MDB_NOTFOUND) {
    throw StoreError("store folder " + env_.folder() + ": data.mdb is not an inkmesh store. Give this node another " +
                     "storage.path.");
  }
  check(code, "cannot open the table meta");
  const bool is_stamped = is_stamp_valid(txn.get(), tables.meta, last_commit);
  identity_.check(txn.get(), tables.meta, env_.fd(), is_new, has_room);
  check(mdb_dbi_open(txn.get(), "heads", flags, &tables.heads), "cannot open the table heads");
  check(mdb_dbi_open(txn.get(), "strokes", flags, &tables.strokes), "cannot open the table strokes");
  check(mdb_dbi_open(txn.get(), "ops", flags, &tables.ops), "cannot open the table ops");
  for (const auto& [name, table] :
       {std::pair("removed", &tables.removed), std::pair("given", &tables.given), std::pair("index", &tables.index)}) {
    if (const int found = mdb_dbi_open(txn.get(), name, flags, table); found != MDB_NOTFOUND)
      check(found, "cannot open a table");
  }
  if (is_stamped && tables.index != 0 && tables.given != 0) tables.index_state = Tables::Index::complete;
  txn.commit();
  env_.note_commit();
  if (tables.by_name() != tables_.by_name()) tables_ = tables;
}

void LmdbStore::mend_head(const std::string& key) {
  const WriteOutcome outcome = write([&](WriteBatch& batch) {
    const auto names = names_in_key(key, 0);
    if (names && valid_origin(names->other) && batch.make_head(names->channel, names->other)) return;
    mark_damaged();
    throw DamagedHead(env_.folder(), key);
  });
  if (outcome.result != WriteResult::ok) throw StoreError(outcome.detail);
}

std::map<std::string, std::string> LmdbStore::meta() {
  const MutexLock lock(write_mutex_);
  const auto snapshot = snapshots_.take();
  check_meta_checksums(snapshot->txn, tables_.meta, mdb_txn_id(snapshot->txn));
  std::map<std::string, std::string> entries;
  const auto add = [&](std::string_view name, std::string_view value) {
    if (name.substr(0, kEntryPrefix.size()) != kEntryPrefix) return;
    entries.insert_or_assign(std::string(name.substr(kEntryPrefix.size())), std::string(value));
  };
  TableCursor meta(snapshot->txn, tables_.meta);
  for (auto record = meta.find(MDB_FIRST); record; record = meta.find(MDB_NEXT))
    add(record->key, record->value);
  for (const auto& [name, waiting] : identity_.waiting())
    add(name, waiting);
  return entries;
}

StoreUsage LmdbStore::usage() {
  const auto snapshot = snapshots_.take();
  const MDB_envinfo info = env_.info();
  // LMDB's free list: each entry begins with its number of pages. There are few entries, however large the file is.
  constexpr MDB_dbi free_list = 0;
  // Its own pages become free with those that it lists: after many deletions it takes half a megabyte.
  std::uint64_t free_pages = page_count(snapshot->txn, free_list);
  TableCursor cursor(snapshot->txn, free_list);
  for (auto record = cursor.find(MDB_FIRST); record; record = cursor.find(MDB_NEXT)) {
    std::size_t pages = 0;
    std::memcpy(&pages, record->value.data(), sizeof pages);
    free_pages += pages;
  }
  struct statvfs disk {};
  if (fstatvfs(env_.fd(), &disk) != 0) throw LmdbError(errno, "cannot get the disk's free space");
  const std::uint64_t disk_free_bytes = static_cast<std::uint64_t>(disk.f_bavail) * disk.f_frsize;
  const std::uint64_t pages = info.me_last_pgno + 1;

  StoreUsage usage;
  usage.map_bytes = env_.map_bytes_max();
  usage.used_bytes = (pages - std::min(pages, free_pages)) * env_.page_bytes();
  usage.file_bytes = env_.file_bytes();
  usage.capacity_bytes = std::min(usage.map_bytes, usage.file_bytes + disk_free_bytes);
  usage.strokes = count_entries(snapshot->txn, tables_, RecordKind::strokes);
  usage.upgrade = upgrade_in(snapshot->txn, tables_.meta);
  usage.channels = channels_;
  usage.has_index = tables_.has_index();
  usage.is_measured = is_measured(snapshot->txn, tables_);
  usage.deleted_since_us = deleted_since(snapshot->txn, tables_.meta);
  add_history(snapshot->txn, tables_, env_.page_bytes(), usage);
  return usage;
}

// ---- LmdbStore: writes ----------------------------------------------------------------------------------------------

/// False: see fatal_error_. A commit to files that something else has changed would hide the change, or spread the damage.
bool LmdbStore::is_usable() {
  try {
    if (fatal_error_.empty()) env_.check_files();
  } catch (const StoreError& error) {
    fatal_error_ = error.what();
  }
  return fatal_error_.empty();
}

void LmdbStore::check_files() {
  const MutexLock lock(write_mutex_);
  if (!is_usable()) throw StoreError(fatal_error_);
}

WriteOutcome LmdbStore::write(const Fill& fill) {
  MutexLock next(next_writer_mutex_);
  const MutexLock lock(write_mutex_);
  next.unlock();
  if (!is_usable()) return {WriteResult::fatal, fatal_error_};
  try {
    clear_dead_readers();
    try {
      return commit_in_growing_map(fill);
    } catch (const FileCannotGrow& error) {
      return commit_within_file(fill, error);
    }
  } catch (const LmdbError& error) {
    return outcome_of(error);
  }
}

/// The size of a transaction is not known before, so one that exceeds the map is repeated in a larger map.
WriteOutcome LmdbStore::commit_in_growing_map(const Fill& fill) {
  for (std::uint64_t bytes = 0;; bytes = 2 * (env_.info().me_mapsize - env_.used_bytes())) {
    if (!env_.has_room(bytes)) snapshots_.change_env([&] { env_.make_room(bytes); });
    try {
      return commit(fill, true);
    } catch (const LmdbError& error) {
      if (error.code != MDB_MAP_FULL || env_.info().me_mapsize == env_.map_bytes_max()) throw;
    }
  }
}

WriteOutcome LmdbStore::commit(const Fill& fill, bool may_grow) {
  WriteTxn txn(env_);
  check_meta_checksums(txn.get(), tables_.meta, mdb_txn_id(txn.get()) - 1);
  std::uint64_t new_channels = 0;
  std::vector<Channel> duplicates;
  {
    PageGuard guard(env_, txn.get(), tables_);
    WriteBatch batch(txn, tables_, env_.page_bytes());
    for (const auto& [name, waiting] : identity_.waiting())
      put(txn.get(), tables_.meta, name, waiting);
    fill(batch);
    batch.finish();
    write_meta_checksums(txn.get(), tables_.meta);
    if (may_grow) reserve_disk(batch.pages_max());
    new_channels = batch.new_channels();
    duplicates = batch.take_duplicates();
  }
  txn.commit();
  env_.note_commit();
  identity_.on_written();
  channels_ += new_channels;
  return {WriteResult::ok, {}, std::move(duplicates)};
}

/// On a full disk LMDB can still use the free pages of its file. With a map of the file's size it uses no others.
WriteOutcome LmdbStore::commit_within_file(const Fill& fill, const LmdbError& no_room) {
  const std::uint64_t map_bytes = env_.info().me_mapsize;
  const std::uint64_t bytes = std::min(env_.map_bytes_max(), env_.file_bytes() / env_.page_bytes() * env_.page_bytes());
  // A file that was copied may have holes.
  if (bytes > reserved_bytes_ && grow_file(bytes) != 0) throw LmdbError(no_room);
  WriteOutcome outcome;
  std::exception_ptr failure;  // a refused commit must not close the environment
  snapshots_.change_env([&]() REQUIRES(write_mutex_) {
    env_.set_map_bytes(bytes);
    try {
      outcome = commit(fill, false);
    } catch (const StoreError& error) {
      failure = error.code == MDB_MAP_FULL ? std::make_exception_ptr(no_room) : std::current_exception();
    }
    env_.set_map_bytes(map_bytes);
  });
  if (failure) std::rethrow_exception(failure);
  return outcome;
}

WriteOutcome LmdbStore::append(const std::vector<const Append*>& groups) {
  return append_with_meta(groups, {});
}

WriteOutcome LmdbStore::append_with_meta(const std::vector<const Append*>& groups,
                                         const std::vector<MetaEntry>& entries) {
  const auto fill = [&](WriteBatch& batch) {
    for (const Append* group : groups)
      batch.append(group->items);
    batch.put_heads();
    for (const MetaEntry& entry : entries)
      batch.put_meta(entry);
  };
  WriteOutcome outcome = write(fill);
  if (outcome.result == WriteResult::ok) note_hashes(groups);
  return outcome;
}

void LmdbStore::note_hashes(const std::vector<const Append*>& groups) {
  const MutexLock lock(hashes_mutex_);
  for (const Append* group : groups) {
    for (const auto& [stroke, running_hash] : group->items) {
      if (stroke->seq % kHashStrokes == 0) hashes_.add(stroke->channel, stroke->origin, {stroke->seq, running_hash});
    }
  }
}

WriteOutcome LmdbStore::append_after_loss(const Append& strokes) {
  return write([&](WriteBatch& batch) {
    batch.append_after_loss(strokes.items);
    batch.put_heads();
  });
}

std::optional<Checked> LmdbStore::check_part(const std::string& from) {
  const MutexLock lock(check_mutex_);
  return check_->run(from);
}

WriteOutcome LmdbStore::repair(const Repair& repair) {
  const MutexLock replace_lock(replace_mutex_);
  WriteOutcome outcome = write([&](WriteBatch& batch) {
    for (const StrokePtr& stroke : repair.strokes)
      batch.repair(stroke);
  });
  if (outcome.result != WriteResult::ok) return outcome;
  outcome.lost_deletions = lost_deletions(repair);
  constexpr std::size_t repaired_max = 100'000;
  // While a snapshot is leased, the map stays where it is.
  const std::uint64_t commit = [this] {
    const auto snapshot = snapshots_.take();
    return env_.info().me_last_txnid;
  }();
  const MutexLock lock(repaired_mutex_);
  for (const StrokePtr& stroke : repair.strokes) {
    if (repaired_.size() < repaired_max) repaired_[{stroke->channel, stroke->origin, stroke->seq}] = commit;
  }
  return outcome;
}

WriteOutcome LmdbStore::put_meta(const std::vector<MetaEntry>& entries) {
  return write([&](WriteBatch& batch) {
    for (const MetaEntry& entry : entries)
      batch.put_meta(entry);
  });
}

WriteOutcome LmdbStore::outcome_of(const LmdbError& error) {
  const std::string detail = "store folder " + env_.folder() + ": " + error.what();
  if (error.code == MDB_MAP_FULL) {
    return {WriteResult::full, detail + ". storage.map_size is used up: raise it, and restart the node."};
  }
  if (!means_full(error.code)) {
    // After a failed flush a later one can succeed without the lost data. So nothing is written any more.
    fatal_error_ = detail + advice(error.code, env_.folder() + "/data.mdb");
    return {WriteResult::fatal, fatal_error_};
  }
  if (env_.has_given_up()) {
    snapshots_.change_env([this]() REQUIRES(write_mutex_) {
      env_.reopen();
      open_tables(false);
    });
  }
  WriteOutcome outcome{WriteResult::full,
                       detail + ". Free space on its disk: the node then accepts strokes again, without a restart."};
  outcome.disk_error = error.code;
  return outcome;
}

/// To LMDB a disk that fills up during a commit looks like a broken one. So the room for a commit is reserved before
/// it, and beside it room for the strokes in both segments of the WAL: a channel can be erased only when LMDB has them. LMDB may
/// leave out the last page of a commit. The file gets its full length here, because outline_damage()
/// expects it at the next start.
void LmdbStore::reserve_disk(std::uint64_t pages) {
  constexpr std::uint64_t step_bytes_max = std::uint64_t{8} << 20;
  const std::uint64_t map = env_.map_bytes_max();
  const std::uint64_t needed = std::min(map, env_.used_bytes() + pages * env_.page_bytes());
  if (needed <= reserved_bytes_) return;
  const std::uint64_t step = std::min(step_bytes_max, std::max(env_.page_bytes(), map / 64));
  const std::uint64_t ahead = std::min(map, (needed + step - 1) / step * step + 2 * step);
  if (reserves_ahead_ && grow_file(ahead) == 0) return;
  const int code = grow_file(needed);
  if (means_full(code)) throw FileCannotGrow(code, "cannot reserve space on the disk");
  if (code != 0) throw LmdbError(code, "cannot reserve space on the disk");
}

/// Returns 0 or an errno.
int LmdbStore::grow_file(std::uint64_t size_bytes) {
  int code = 0;
  if (can_reserve_) {
    code = allocate(env_.fd(), 0, reserved_bytes_, size_bytes - reserved_bytes_);
    can_reserve_ = code != EOPNOTSUPP;
  }
  if (!can_reserve_) {
    struct stat file {};
    code = fstat(env_.fd(), &file) == 0 ? 0 : errno;
    const bool is_short = code == 0 && static_cast<std::uint64_t>(file.st_size) < size_bytes;
    if (is_short && ftruncate(env_.fd(), static_cast<off_t>(size_bytes)) != 0) code = errno;
  }
  if (code == 0) reserved_bytes_ = size_bytes;
  return code;
}

void LmdbStore::clear_dead_readers() {
  constexpr std::chrono::seconds interval{60};
  const auto now = std::chrono::steady_clock::now();
  if (now - readers_cleared_ < interval) return;
  readers_cleared_ = now;
  env_.clear_dead_readers();
}

// ---- LmdbStore: reads -----------------------------------------------------------------------------------------------

namespace {

/// The search for `key` ends at the right place, and the keys of that page are in order. A damaged key can be out of order,
/// and a split of its page copies it to the branch page.
bool is_ordered_around(MDB_txn* txn, MDB_dbi dbi, std::string_view key, std::uint64_t page_bytes) {
  constexpr std::uint64_t record_bytes_min = 32;
  // A cursor that is on the right leaf already would not pass the damaged branch page.
  TableCursor table(txn, dbi);
  const auto found = table.find(MDB_SET_RANGE, key);
  const auto before = table.find(found ? MDB_PREV : MDB_LAST);
  if ((found && found->key < key) || (before && before->key >= key)) return false;
  for (const MDB_cursor_op step : {MDB_PREV, MDB_NEXT}) {
    auto last = table.find(MDB_SET_RANGE, key);
    if (!last) last = table.find(MDB_LAST);
    for (std::uint64_t left = page_bytes / record_bytes_min; last && left > 0; --left) {
      const auto record = table.find(step);
      if (record && (step == MDB_NEXT ? record->key <= last->key : record->key >= last->key)) return false;
      last = record;
    }
  }
  return true;
}

}  // namespace

/// Calls `visit` with the channel's logs in order of their origins, or with the log of `only`, until it returns false.
template <typename Visit>
void LmdbStore::for_each_log(Snapshot& snapshot, const Channel& channel, const Origin& only, const Visit& visit) {
  const Key prefix = Key::of_heads(channel);
  const Key first = only.empty() ? prefix : Key::of_head(channel, only);
  for_each_head(*snapshot.heads, env_.folder(), prefix.bytes(), first.bytes(),
                [&](std::string_view key, const Head& head) {
                  if (!only.empty() && key != first.bytes()) return false;
                  return visit(Log{Origin(origin_in_head_key(key, prefix.bytes())), head}) && only.empty();
                });
}

ReadDone LmdbStore::read(const Read& read) {
  ReadDone done = with_heads_mended([&] { return read_once(read); });
  history_.replace_placeholder(read.channel, done.forgotten);
  return done;
}

ReadDone LmdbStore::read_once(const Read& read) {
  const auto snapshot = snapshots_.take();
  ReadDone done = read_strokes(*snapshot, read);
  if (read.removed == Read::Removed::none) done.forgotten = forgotten_in(snapshot->txn, tables_, read.channel);
  return done;
}

/// Sets ReadDone::forgotten only for the history, which needs it. It can name every origin, and compaction reads the origins one by one.
ReadDone LmdbStore::read_strokes(Snapshot& snapshot, const Read& read) {
  ReadDone done;
  done.ticket = read.ticket;
  if (read.since) {
    for_each_log(snapshot, read.channel, read.only, [&](const Log& log) {
      RunReader strokes(*snapshot.strokes, RecordKind::strokes, read.channel, log.origin);
      done.after.set(log.origin,
                     log.head.ts < *read.since ? log.head.seq : strokes.last_before(*read.since, log.head.seq));
      return true;
    });
  } else {
    done.after = read.after;
  }
  Page page(read, done);
  std::optional<RemovedStrokes> removed;
  if (read.removed != Read::Removed::none) done.forgotten = removed.emplace(snapshot.txn, tables_, read).forgotten();
  const auto add_log = [&](const Log& log) {
    done.more = read.removed == Read::Removed::alone
                    ? !removed->add_alone(log.origin, done.after.at(log.origin), log.head.seq, page, done.removed_at)
                    : !read_log(snapshot, read.channel, log, removed ? &*removed : nullptr, page, done);
    return !done.more;
  };
  if (read.upto.empty()) for_each_log(snapshot, read.channel, read.only, add_log);
  for (auto part = read.upto.seqs().begin(); part != read.upto.seqs().end() && !done.more; ++part) {
    for_each_log(snapshot, read.channel, part->first, [&](Log log) {
      log.head.seq = std::min(log.head.seq, part->second);
      return add_log(log);
    });
  }
  for (const ReadDone::Damaged& record : done.damaged)
    check_repaired(read.channel, record, mdb_txn_id(snapshot.txn));
  return done;
}

/// Adds the log's strokes past done.after to the page. Returns false when the page is full before the log's head. `removed`: fills
/// gaps; may be null.
bool LmdbStore::read_log(Snapshot& snapshot, const Channel& channel, const Log& log, RemovedStrokes* removed,
                         Page& page, ReadDone& done) {
  const Seq after = done.after.at(log.origin);
  if (after >= log.head.seq) return true;
  RunReader strokes(*snapshot.strokes, RecordKind::strokes, channel, log.origin);
  page.expect(log.head.seq - after);
  for (Seq next = after + 1; next <= log.head.seq;) {
    if (page.full()) return false;
    StrokePtr stroke = strokes.at(next);
    if (stroke == nullptr) {
      list_damaged(snapshot, channel, log, next, done);
      return true;
    }
    const Seq seq = stroke->seq;
    const bool fits = removed == nullptr ? page.add(std::move(stroke)) : removed->add(stroke, next - 1, page);
    if (!fits) return false;
    next = seq + 1;
  }
  return true;
}

/// Lists damaged and missing strokes from this one on. The strokes behind it can be served only when all are repaired: so
/// they are repaired at the same time. Lists at least the first one, or throws: a read never ends early without a reason.
void LmdbStore::list_damaged(Snapshot& snapshot, const Channel& channel, const Log& log, Seq first, ReadDone& done) {
  constexpr std::size_t listed_max = 256;
  constexpr unsigned strokes_max = 4096;
  const Key expected = Key::of_stroke(channel, log.origin, first);
  // Intact strokes that LMDB cannot find must not be reported: a node without peers would give them up.
  if (!is_ordered_around(snapshot.txn, tables_.strokes, expected.bytes(), env_.page_bytes()))
    throw_damaged("a page of the table strokes");
  RunReader strokes(*snapshot.strokes, RecordKind::strokes, channel, log.origin);
  std::size_t listed = 0;
  Seq next = first;
  for (unsigned passed = 0; passed < strokes_max && next <= log.head.seq; ++passed) {
    const StrokePtr intact = strokes.from(next);
    const Seq missing_end = std::min(intact == nullptr ? UINT64_MAX : first_seq(*intact), log.head.seq + 1);
    for (; next < missing_end && listed < listed_max; ++listed)
      done.damaged.push_back({log.origin, next++});
    // The search finds the stroke that the scan has not reached.
    if (listed == 0) throw_damaged("a page of the table strokes");
    if (intact == nullptr || listed == listed_max) return;
    next = intact->seq + 1;
  }
}

/// A stroke that was repaired and is still damaged is behind a damaged branch page. No repair can reach it.
void LmdbStore::check_repaired(const Channel& channel, const ReadDone::Damaged& record, std::uint64_t commit) {
  const MutexLock lock(repaired_mutex_);
  const auto repaired = repaired_.find({channel, record.origin, record.seq});
  if (repaired != repaired_.end() && commit >= repaired->second) throw_damaged("the table strokes");
}

Seq LmdbStore::head(const Channel& channel, std::string_view origin) const {
  const Key key = Key::of_head(channel, origin);
  const auto snapshot = snapshots_.take();
  std::string_view value;
  if (!get(snapshot->txn, tables_.heads, key.bytes(), value)) return 0;
  const auto head = decode_head(key.bytes(), value);
  if (!head) throw DamagedHead(env_.folder(), key.bytes());
  return head->seq;
}

bool LmdbStore::has_channel(const Channel& channel) const {
  const auto snapshot = snapshots_.take();
  return snapshot->heads->has_prefix(Key::of_heads(channel).bytes());
}

std::optional<KnownOp> LmdbStore::find_op(const Channel& channel, const ClientName& client, Op op) {
  const auto snapshot = snapshots_.take();
  const std::optional<OpSpan> span = OpReader(snapshot->txn, tables_).find(channel, client, op);
  if (span && span->is_removed()) return KnownOp::of_gap();
  const StrokePtr stroke =
      span ? RunReader(*snapshot->strokes, RecordKind::strokes, channel, span->origin).at(span->seq) : nullptr;
  // With a damaged record the op is unknown. A retry is then stored a second time, and clients draw it once.
  if (stroke == nullptr || stroke->client != client || stroke->op != op) return std::nullopt;
  return KnownOp::of(*stroke);
}

Op LmdbStore::highest_op(const Channel& channel, const ClientName& client) {
  const auto snapshot = snapshots_.take();
  return OpReader(snapshot->txn, tables_).highest(channel, client);
}

// ---- LmdbStore: compaction ------------------------------------------------------------------------------------------

/// Reads the next entries of an origin up to the one with `last`, and advances `after`. Empty at the end, and at a damaged record.
Strokes LmdbStore::next_page(const Compact& compact, const Origin& origin, Seq& after, Seq last, Compacted& answer) {
  const Seq upto = compact.upto.at(origin);
  if (after >= last) return {};
  Read read{0, compact.channel, {}, kCompactedBytesMax, kCompactedStrokesMax, origin};
  if (after != 0) read.after.set(origin, after);
  read.upto.set(origin, last);
  ReadDone page = with_heads_mended([&] { return read_strokes(*snapshots_.take(), read); });
  answer.damaged.insert(answer.damaged.end(), page.damaged.begin(), page.damaged.end());
  answer.entries_read += page.strokes.size();
  while (!page.strokes.empty() && page.strokes.back()->seq > upto)
    page.strokes.pop_back();
  if (!page.strokes.empty()) after = page.strokes.back()->seq;
  return std::move(page.strokes);
}

/// Returns false if a record is damaged.
bool LmdbStore::read_removals(const Compact& compact, RangeSet& removed, RangeSet& forgotten, Compacted& answer) {
  core::NamedStrokes named(compact.upto);
  for (const auto& [origin, upto] : compact.upto.seqs()) {
    for (Seq after = 0; after < upto;) {
      const MutexLock lock(replace_mutex_);
      const Strokes strokes = next_page(compact, origin, after, upto, answer);
      if (strokes.empty()) break;
      named.add(strokes);
      for (const StrokePtr& stroke : strokes) {
        if (stroke->removes != nullptr) core::add_forgotten(*stroke->removes, forgotten);
      }
    }
    if (!answer.damaged.empty()) return false;
  }
  removed = named.take();
  return true;
}

Compacted LmdbStore::compact(const Compact& compact) {
  Compacted answer;
  answer.ticket = compact.ticket;
  answer.channel = compact.channel;
  RangeSet removed = compact.removed.value_or(RangeSet());
  RangeSet forgotten;
  if (!compact.removed && !read_removals(compact, removed, forgotten, answer)) return answer;
  if (!history_.add_forgotten(compact.channel, forgotten)) return answer;
  core::Expiry expiry(compact);
  answer.done = compact_logs(compact, removed, forgotten, expiry, answer);
  if (!compact.removed) {
    if (answer.done) expiry.finish(answer);
    core::add_unnamed(forgotten, removed, compact.upto, answer.duplicates);
  }
  answer.done = answer.done && history_.shorten(compact, forgotten, answer);
  return answer;
}

/// Returns the last number of the next part of the log that must be read, and moves `at` to its start. The part includes the neighbours
/// of removed strokes, because gaps that touch are joined.
Seq LmdbStore::next_stretch(const Compact& compact, const Origin& origin, CompactedLog& at) {
  const Seq upto = compact.upto.at(origin);
  if (!compact.removed) return upto;
  const RangeSet::Ranges& ranges = compact.removed->of(origin);
  auto next = std::partition_point(ranges.begin(), ranges.end(),
                                   [&at](const NumberRange& range) { return range.last < at.after; });
  if (next == ranges.end()) return 0;
  const MutexLock lock(hashes_mutex_);
  const auto known = hashes_.before(compact.channel, origin, next->first - 1);
  if (known.seq > at.after) at = {known.seq, known.running_hash, nullptr};
  while (std::next(next) != ranges.end() && std::next(next)->first <= next->last + kHashStrokes &&
         next->last < at.after + kCompactedStrokesMax)
    ++next;
  return std::min(next->last + 1, upto);
}

/// An old drawing has thousands of short logs, so the pages of several origins share a commit.
bool LmdbStore::compact_logs(const Compact& compact, const RangeSet& removed, const RangeSet& forgotten,
                             core::Expiry& expiry, Compacted& answer) {
  constexpr std::size_t seek_strokes = 16;  // reading a page costs about as much as this many strokes
  CompactedLog at;
  const auto& logs = compact.upto.seqs();
  for (auto log = logs.begin(); log != logs.end() && answer.damaged.empty();) {
    const MutexLock lock(replace_mutex_);
    std::vector<CompactedPage> changed;
    for (std::size_t strokes = 0, bytes = 0;
         log != logs.end() && answer.damaged.empty() && strokes < kCompactedStrokesMax && bytes < kCompactedBytesMax;) {
      const Seq last = next_stretch(compact, log->first, at);
      Strokes old = next_page(compact, log->first, at.after, last, answer);
      if (old.empty()) {
        ++log;
        at = {};
        continue;
      }
      strokes += seek_strokes + old.size();
      for (const StrokePtr& stroke : old)
        bytes += stroke_bytes(*stroke);
      if (at.last_gap != nullptr) old.insert(old.begin(), at.last_gap);
      Strokes now = core::compacted_without_old_keys(old, removed, forgotten, compact, at.running_hash, answer);
      find_duplicates(old, removed, answer.duplicates);
      expiry.add(now);
      if (old.size() >= kHashStrokes) {
        const MutexLock hashes_lock(hashes_mutex_);
        hashes_.add(compact.channel, log->first, {at.after, at.running_hash});
      }
      at.last_gap = now.back()->gap == nullptr ? nullptr : now.back();
      if (now != old) changed.push_back({std::move(old), std::move(now)});
    }
    if (!changed.empty() && !write_compacted(changed, compact, forgotten, answer)) return false;
  }
  return answer.damaged.empty();
}

/// Whole runs are written again, and a full store has room for few of them at once. The first ones make room for more.
bool LmdbStore::write_compacted(const std::vector<CompactedPage>& pages, const Compact& compact,
                                const RangeSet& forgotten, Compacted& answer) {
  std::uint64_t freed_bytes = 0;
  const WriteOutcome outcome = write([&](WriteBatch& batch) {
    for (const CompactedPage& page : pages)
      batch.replace(page.old, page.now, compact, forgotten);
    freed_bytes = batch.sizes().freed(compact.channel);
  });
  if (outcome.result == WriteResult::ok) {
    answer.freed_bytes += freed_bytes;
    const auto is_stroke = [](const StrokePtr& stroke) { return stroke->gap == nullptr; };
    for (const auto& [old, now] : pages) {
      answer.removed += static_cast<std::uint64_t>(std::count_if(old.begin(), old.end(), is_stroke) -
                                                   std::count_if(now.begin(), now.end(), is_stroke));
    }
    return true;
  }
  if (outcome.result != WriteResult::full) return false;
  const auto write_alone = [&](const CompactedPage& page) {
    return page.now == page.old || write_compacted({page}, compact, forgotten, answer);
  };
  if (pages.size() > 1) return std::all_of(pages.begin(), pages.end(), write_alone);
  const auto& [old, now] = pages.front();
  if (now.size() == 1) return false;
  const auto middle = now.begin() + static_cast<std::ptrdiff_t>(now.size() / 2);
  const auto old_middle = std::partition_point(
      old.begin(), old.end(), [&](const StrokePtr& stroke) { return stroke->seq < first_seq(**middle); });
  return write_alone({{old.begin(), old_middle}, {now.begin(), middle}}) &&
         write_alone({{old_middle, old.end()}, {middle, now.end()}});
}

Erased LmdbStore::erase(const Channel& channel) {
  GivenAway gone;
  const bool done = erase_channels({channel}, true, gone);
  return {channel, done, gone.strokes};
}

/// Returns false when the store does not take the writes. Adds what it has erased to `gone`.
bool LmdbStore::erase_channels(const std::vector<Channel>& channels, bool for_good, GivenAway& gone) {
  constexpr std::size_t records_max = 4096;
  constexpr std::size_t channels_max = 32;  // their pages may have to be read from the disk, while other writers wait
  const MutexLock erasing(erasing_);
  // A full store has room for few changes at once. The first ones make room for more.
  for (std::size_t next = 0, at_once = records_max; next < channels.size();) {
    WriteBatch::Erasure erasure;
    std::size_t end = 0;
    const MutexLock lock(replace_mutex_);
    const WriteOutcome outcome = write([&](WriteBatch& batch) {
      erasure = {at_once, for_good};
      end = next;
      while (end < std::min(channels.size(), next + channels_max) && batch.erase_channel(channels[end], erasure))
        ++end;
    });
    {
      const MutexLock hashes_lock(hashes_mutex_);
      for (std::size_t erased = next; erased < std::min(channels.size(), end + 1); ++erased)
        hashes_.erase(channels[erased]);
    }
    at_once = outcome.result == WriteResult::ok ? std::min(records_max, 2 * at_once) : at_once / 2;
    if (outcome.result == WriteResult::fatal || at_once == 0) return false;
    if (outcome.result == WriteResult::full) continue;
    next = end;
    channels_ -= erasure.gone.channels;
    gone.channels += erasure.gone.channels;
    gone.strokes += erasure.gone.strokes;
  }
  return true;
}

/// Adds those strokes that are not removed while another one with the same (client, op) is.
void LmdbStore::find_duplicates(const Strokes& strokes, const RangeSet& removed, RangeSet& duplicates) {
  const auto snapshot = snapshots_.take();
  OpReader ops(snapshot->txn, tables_);
  for (const StrokePtr& stroke : strokes) {
    if (stroke->gap != nullptr || stroke->data.empty()) continue;
    const auto first = ops.find(stroke->channel, stroke->client, stroke->op);
    // The key may be that of an expired stroke. Orphans tells that from an erased one.
    if (!first || (first->is_removed() && core::is_of_key(stroke->client, stroke->op))) continue;
    const bool is_first = first->origin == stroke->origin && first->seq == stroke->seq;
    const bool is_removed = removed.has(stroke->origin, stroke->seq);
    const bool first_is_removed = first->is_removed() || removed.has(first->origin, first->seq);
    if (is_first || is_removed == first_is_removed) continue;
    if (duplicates.size() >= kDuplicateRangesMax) return;
    if (is_removed) {
      duplicates.add(first->origin, {first->seq, first->seq});
    } else {
      duplicates.add(stroke->origin, {stroke->seq, stroke->seq});
    }
  }
}

std::unique_ptr<TableStore> open_lmdb_store(const LmdbSettings& settings) {
  if (settings.map_size_bytes < kMapBytesMin) {
    throw StoreError("store folder " + settings.path + ": a map of " + std::to_string(settings.map_size_bytes) +
                     " bytes is too small; storage.map_size must be at least " + std::to_string(kMapBytesMin));
  }
  try {
    return std::make_unique<LmdbStore>(settings);
  } catch (const LmdbError& error) {
    throw StoreError("store folder " + settings.path + ": " + error.what());
  }
}

}  // namespace inkmesh::store
