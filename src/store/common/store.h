// What the core needs from a store: one node's durable copy of its channels' strokes. Each function serves one of the core's effects,
// or its start.
//
//   Store                               this file
//     MemoryStore (tests/support)       has no disk; for tests and the simulator
//     DiskStore (disk_store.h)          adds usage, listings, the scrub and the rewrite
//       WalStore (wal/wal_store.h)      a node's store: a write-ahead log before a TableStore
//       TableStore (lmdb/lmdb_store.h)  all strokes, in LMDB tables. A backup uses it without a write-ahead log
//
// One thread writes; any thread reads. StoreThreads (store_threads.h) has a thread for each.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/stroke.h"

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

class Store {
 public:
  virtual ~Store() = default;

  // ---- once, at start, before any other thread uses the store -----------------------------------------------------

  /// The stored state that a Core needs to start.
  virtual StoreAtStart at_start() = 0;
  /// All meta entries: name and value.
  virtual std::map<std::string, std::string> meta() = 0;

  // ---- writes: one thread ---------------------------------------------------------------------------------------

  /// Stores all groups or none, flushed to the disk when it returns. Each stroke must follow its origin's head in the
  /// channel; otherwise the process aborts. A stroke whose (channel, client, op) is already stored gets the duplicate mark,
  /// and find_op() keeps answering with the first one.
  virtual WriteOutcome append(const std::vector<const Append*>& groups) = 0;

  /// The number of successful append() calls since the store was created; durable when append() returns. After a restart it is lower
  /// than a value that it has returned only if the disk has lost writes. Releases up to 0.3.0 did not count. Any thread.
  virtual std::uint64_t position() const = 0;

  /// Puts these strokes in place of what is stored under their numbers. Strokes that end past their head are ignored.
  virtual WriteOutcome repair(const Repair& repair) = 0;

  /// Stores all entries or none. An entry replaces the earlier one of its name.
  virtual WriteOutcome put_meta(const std::vector<MetaEntry>& entries) = 0;

  // ---- the index: any thread, but one for queries that write -------------------------------------------------------

  /// See inkmesh/index.h.
  virtual IndexAnswer ask(const IndexQuery& query) = 0;
  /// Asks for all heads, by channel and origin. For small stores.
  std::vector<StoredHead> heads();

  // ---- reads: any thread ------------------------------------------------------------------------------------------
  // Each call reads a snapshot of its own. A damaged stroke is part of the answer. A StoreError means that more than
  // single strokes is damaged: the process must end.

  /// Without Read::removed it has strokes that were removed permanently, until compaction: see model/withholding_reader.h.
  virtual ReadDone read(const Read& read) = 0;
  /// The first stroke that was stored with this (channel, client, op), or the news that it was removed. Nothing while that stroke is damaged.
  virtual std::optional<KnownOp> find_op(const Channel& channel, const ClientName& client, Op op) = 0;

  // ---- compaction: one thread, which may be another one than the writer's ----------------------------------------

  /// Replaces removed strokes by gaps (model/gaps.h), some thousand at a time: other writes go on meanwhile.
  virtual Compacted compact(const Compact& compact) = 0;
  /// Deletes everything of a channel, its heads last. A part of it may be left after a crash, or if the store is full.
  virtual Erased erase(const Channel& channel) = 0;
};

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
