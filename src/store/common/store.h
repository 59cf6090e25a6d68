// The store's interface: one node's durable copy of its channels' strokes.
//
//   WalStore (wal_store.h)            a node's store: a write-ahead log before an LmdbStore
//   LmdbStore (lmdb_store.h)          all strokes, in LMDB tables
//   MemoryStore (tests/support)       the same answers without a disk, for tests and the simulator
//
// One thread writes; any thread reads. StoreThreads (store_threads.h) has a thread for each.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/stroke.h"
#include "inkmesh/survey.h"

namespace inkmesh::store {

/// The store cannot be opened or cannot be trusted. what() names the file, the reason and the remedy.
struct StoreError : std::runtime_error {
  explicit StoreError(const std::string& text, int code_ = 0) : std::runtime_error(text), code(code_) {}
  int code;  ///< an errno, or a negative code of LMDB. 0: no call has failed
};

/// The result of a write. Nothing of a refused write is stored.
enum class WriteResult {
  ok,
  full,   ///< the map or the disk has no room
  fatal,  ///< a failed flush or a broken file: the process must end, because nobody knows what is on the disk
};

struct WriteOutcome {
  WriteResult result = WriteResult::ok;
  std::string detail;                            ///< for an operator; empty when ok
  std::vector<Channel> duplicates = {};          ///< see Committed
  std::vector<std::string> lost_deletions = {};  ///< the same
  int disk_error = 0;  ///< with WriteResult::full: the errno of a full disk or quota. 0: the map is full
};

/// What is left to do for a store that an earlier release has written. It serves everything meanwhile.
enum class Upgrade {
  done,
  packing,    ///< see Store::pack_old_records()
  shrinking,  ///< see Store::rewrite()
};

struct StoreUsage {
  std::uint64_t map_bytes = 0;
  std::uint64_t used_bytes = 0;  ///< pages with records; free pages, and the list of them, are not counted
  std::uint64_t file_bytes = 0;
  std::uint64_t strokes = 0;
  std::uint64_t channels = 0;
  /// The most that used_bytes can become: the map's size, or the disk's room where that is less. 0: the map's size.
  std::uint64_t capacity_bytes = 0;
  /// The files have had bytes of deleted strokes since then. 0: they have none. See Store::rewrite().
  TimeUs deleted_since_us = 0;
  std::uint64_t history_strokes = 0;  ///< removed ones that can still be read
  std::uint64_t history_bytes = 0;    ///< their part of used_bytes
  bool has_index = true;              ///< false: the start had no room to make it. Queries read whole tables then
  Upgrade upgrade = Upgrade::done;
};

/// The check of everything that is stored, against what the disk returns. It runs all the time, slowly.
struct VerifyProgress {
  bool asked = false;               ///< an operator waits for this pass: it runs faster
  TimeUs began_us = 0;              ///< of the present pass. 0: none runs
  std::uint64_t checked_bytes = 0;  ///< by the present pass
  std::uint64_t all_bytes = 0;      ///< of the present pass, about
  TimeUs whole_us = 0;              ///< when the last whole pass ended; also of earlier processes. 0: never
  std::uint64_t damaged = 0;        ///< records that the present pass has found damaged, or else the last one
};

/// The findings of a part of the check.
struct Checked {
  std::uint64_t bytes = 0;  ///< that the disk has returned
  /// Records and pages that were wrong. The store has mended most of them itself.
  std::uint64_t damaged = 0;
  std::vector<DamageFound> missing = {};  ///< strokes that only another node can have
  std::string next = {};                  ///< where the next part begins; empty: the pass has ended
};

/// Strokes that a store before this one has, and that this one may lack: see Store::ask().
struct NewerStrokes {
  std::vector<StoredHead> heads;  ///< in any order. An origin may be there twice
  Strokes deletions;              ///< of kDeletionsChannel
};

struct RewriteProgress {
  std::uint64_t records = 0;  ///< copied so far
  std::uint64_t records_total = 0;
};
/// Called every few milliseconds during a rewrite. Returns false to give it up.
using ContinueRewrite = std::function<bool(const RewriteProgress&)>;

class Store {
 public:
  virtual ~Store() = default;

  // ---- writes: one thread ---------------------------------------------------------------------------------------

  /// Stores all groups or none, flushed to the disk when it returns. Each stroke must follow its origin's head in the
  /// channel; otherwise the process aborts. A stroke whose (channel, client, op) is already stored gets the duplicate mark,
  /// and find_op() keeps answering with the first one.
  virtual WriteOutcome append(const std::vector<const Append*>& groups) = 0;

  /// Like append(), and stores `entries` too. An LmdbStore does both in one commit, which its WalStore relies on.
  virtual WriteOutcome append_with_meta(const std::vector<const Append*>& groups,
                                        const std::vector<MetaEntry>& entries) {
    WriteOutcome appended = append(groups);
    if (appended.result != WriteResult::ok) return appended;
    const WriteOutcome noted = put_meta(entries);
    return noted.result == WriteResult::ok ? appended : WriteOutcome{WriteResult::fatal, noted.detail};
  }

  /// The number of successful append() calls since the store was created; durable when append() returns. After a restart it is lower
  /// than a value that it has returned only if the disk has lost writes. Releases up to 0.3.0 did not count. An LmdbStore leaves
  /// the counting to its WalStore, and returns 0. Any thread.
  virtual std::uint64_t position() const {
    return 0;
  }

  /// Puts these strokes in place of what is stored under their numbers. Strokes that end past their head are ignored.
  virtual WriteOutcome repair(const Repair& repair) = 0;

  /// Stores all entries or none. An entry replaces the earlier one of its name.
  virtual WriteOutcome put_meta(const std::vector<MetaEntry>& entries) = 0;

  /// For strokes behind lost ones, at the start: like append(), but numbers may be missing before these. Reads report them as
  /// damaged. Only a store on a disk can lose strokes: others ignore this.
  virtual WriteOutcome append_after_loss(const Append& /*strokes*/) {
    return {};
  }

  /// For a backup: adds strokes for which the log has gaps to the history. Each group is in order, and of one origin in a channel.
  /// `removed_at`: see Compact. Only an LmdbStore can do this.
  virtual WriteOutcome add_to_history(const std::vector<Strokes>& /*groups*/, std::uint64_t /*removed_at*/) {
    return {WriteResult::fatal, "this store fills its history only by compaction"};
  }

  // ---- once, at start, before any other thread uses the store -----------------------------------------------------

  /// All meta entries: name and value.
  virtual std::map<std::string, std::string> meta() = 0;

  /// The stored state that a Core needs to start.
  StoreAtStart at_start();

  // ---- the index: any thread, but one for queries that write -------------------------------------------------------

  /// See inkmesh/index.h. The answer is as if the store had the `newer` strokes, too.
  virtual IndexAnswer ask(const IndexQuery& query, const NewerStrokes& newer) = 0;
  IndexAnswer ask(const IndexQuery& query) {
    return ask(query, {});
  }
  /// All heads, by channel and origin. For small stores.
  std::vector<StoredHead> heads();

  // ---- the change feed and lists: any thread ---------------------------------------------------------------------
  // Nothing: the store has no index.

  /// Without the strokes that only a write-ahead log has so far: see list_changes().
  virtual std::optional<ChangePage> changes(const ChangesWanted& wanted) = 0;
  virtual std::optional<NamePage> names(const NamesWanted& wanted) = 0;
  /// For a backup: see list_copies(). Only a store on a disk answers.
  virtual std::optional<CopyPage> copies(const CopiesWanted& /*wanted*/) {
    return std::nullopt;
  }
  /// Waits until the tables have all strokes that were stored at `asked_ms`: up to half a second, and for a checkpoint. False: they
  /// have no room.
  virtual bool await_tables(MonotonicMs /*asked_ms*/) {
    return true;
  }

  // ---- reads: any thread ------------------------------------------------------------------------------------------
  // Each call reads a snapshot of its own. A damaged stroke is part of the answer. A StoreError means that more than
  // single strokes is damaged: the process must end.

  /// The last seq of an origin in a channel; 0 when nothing is stored.
  virtual Seq head(const Channel& channel, std::string_view origin) const = 0;
  virtual bool has_channel(const Channel& channel) const = 0;
  /// Without Read::removed it has strokes that were removed permanently, until compaction: see model/withholding_reader.h.
  virtual ReadDone read(const Read& read) = 0;
  /// The first stroke that was stored with this (channel, client, op), or the news that it was removed. Nothing while that stroke is damaged.
  virtual std::optional<KnownOp> find_op(const Channel& channel, const ClientName& client, Op op) = 0;
  /// True if find_op() would find nothing, and the store knows that without its disk. It mostly does after a find_op() for the client.
  virtual bool is_new_op(const Channel& /*channel*/, const ClientName& /*client*/, Op /*op*/) {
    return false;
  }
  /// The highest op of a client in a channel; 0 when nothing is stored.
  virtual Op highest_op(const Channel& channel, const ClientName& client) = 0;
  virtual StoreUsage usage() = 0;

  // ---- compaction: one thread, which may be another one than the writer's ----------------------------------------

  /// Replaces removed strokes by gaps (model/gaps.h), some thousand at a time: other writes go on meanwhile.
  virtual Compacted compact(const Compact& compact) = 0;
  /// Deletes everything of a channel, its heads last. A part of it may be left after a crash, or if the store is full.
  virtual Erased erase(const Channel& channel) = 0;
  /// Deletes some thousand strokes of the history, because a write has no room. False: none is left. Any thread.
  virtual bool shrink_history() {
    return false;
  }

  // ---- the rewrite: one thread ------------------------------------------------------------------------------------

  /// Removes free pages and the bytes of deleted strokes from the disk while the store is in use. Returns why it has not, for an
  /// operator; empty: it has. `go_on` may pause.
  virtual std::string rewrite(const ContinueRewrite& /*go_on*/) {
    return {};
  }

  /// Converts the records of earlier formats while the store is in use, and continues where an earlier call or process has stopped.
  /// Returns as rewrite() does.
  virtual std::string pack_old_records(const ContinueRewrite& /*go_on*/) {
    return {};
  }

  // ---- the checks -------------------------------------------------------------------------------------------------

  /// Throws StoreError if the open files are no longer those at the store's path, or have lost what was written to them. Takes a few
  /// system calls, and may wait for a commit. Any thread.
  virtual void check_files() {}

  /// Compares the next part of what the disk returns with what was stored, within some milliseconds. `from`: Checked::next of
  /// the part before; empty: a pass begins. Nothing: the store has no disk. One thread.
  virtual std::optional<Checked> check_part(const std::string& /*from*/) {
    return std::nullopt;
  }
};

inline StoreAtStart Store::at_start() {
  const StoreUsage stored = usage();
  return {stored.channels, std::get<ChannelsListed>(ask(ListChannels{{}, 1})).deletions,
          std::get<LookedUp>(ask(LookUp{{kDeletionsChannel}})).channels.at(0), stored.has_index, position()};
}

inline std::vector<StoredHead> Store::heads() {
  LookUp look_up;
  const auto listed = std::get<ChannelsListed>(ask(ListChannels{{HashRange()}, SIZE_MAX}));
  for (const ListedChannel& channel : listed.channels)
    look_up.channels.push_back(channel.name);
  std::sort(look_up.channels.begin(), look_up.channels.end());
  std::vector<StoredHead> all;
  const auto found = std::get<LookedUp>(ask(look_up));
  for (const StoredChannel& channel : found.channels)
    all.insert(all.end(), channel.heads.begin(), channel.heads.end());
  return all;
}

/// Collects the strokes of a ReadDone up to the limits of its Read.
class Page {
 public:
  /// Both must outlive the page.
  Page(const Read& read, ReadDone& done)
      : strokes_max_(std::max<std::size_t>(read.limit_strokes, 1)), bytes_max_(read.limit_bytes), done_(done) {}

  /// Reserves memory for that many more strokes, within reason.
  void expect(std::uint64_t strokes) {
    constexpr std::size_t reserve_max = 4096;
    const std::size_t room = strokes_max_ - done_.strokes.size();
    done_.strokes.reserve(done_.strokes.size() + std::min({static_cast<std::size_t>(strokes), room, reserve_max}));
  }

  /// True when no further stroke fits.
  bool full() const {
    return done_.strokes.size() >= strokes_max_ || (!done_.strokes.empty() && bytes_ >= bytes_max_);
  }

  /// Adds the stroke and returns true if it fits. The first stroke always fits.
  bool add(StrokePtr stroke) {
    if (full()) return false;
    bytes_ += stroke_bytes(*stroke);
    if (!done_.strokes.empty() && bytes_ > bytes_max_) return false;
    done_.strokes.push_back(std::move(stroke));
    return true;
  }

 private:
  const std::size_t strokes_max_;
  const std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  ReadDone& done_;
};

}  // namespace inkmesh::store
