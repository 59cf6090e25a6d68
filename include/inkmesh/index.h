// The store's index: what the core asks about channels that it does not have in memory, and the answers.
//
// An answer takes in all strokes that were reported as committed before its query, and perhaps later ones. Times are witnessed
// time (core/log/witnessed_time.h) in milliseconds, so they hold for the next process, too.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/drawing_filter.h"
#include "inkmesh/node_list.h"
#include "inkmesh/range_set.h"
#include "inkmesh/revocation.h"
#include "inkmesh/stroke.h"
#include "inkmesh/types.h"

namespace inkmesh {

/// The channels with these channel_hash(), both ends included.
struct HashRange {
  std::uint64_t first = 0;
  std::uint64_t last = UINT64_MAX;
};

/// The last stroke of one origin in one channel, as the store holds it.
struct StoredHead {
  Channel channel;
  Origin origin;
  Seq seq = 0;
  std::uint64_t running_hash = 0;  ///< after the stroke, see next_running_hash()
  TimeUs ts = 0;
  bool has_removals = false;  ///< some stroke up to this one is a removal, or was one
};

/// The number of the stroke of kDeletionsChannel that has deleted a drawing.
struct DeletionPlace {
  Origin origin;
  Seq seq = 0;
};

/// The deadlines of core/retention/compaction.h for a channel, which the store keeps while the channel is cold.
struct Upkeep {
  bool has_duplicates = false;       ///< some stroke has the (client, op) of another one
  std::uint64_t expiry_ms = 0;       ///< when it is looked at for its KeepRule; 0: not planned
  std::uint64_t history_ms = 0;      ///< the same for its history
  std::uint64_t added_recently = 0;  ///< strokes, of channels with a limit for their number

  /// The time of the next look. Nothing: none is planned.
  std::optional<std::uint64_t> due_ms() const {
    if (expiry_ms != 0 && history_ms != 0) return std::min(expiry_ms, history_ms);
    return expiry_ms + history_ms == 0 ? std::nullopt : std::optional(expiry_ms + history_ms);
  }
  friend bool operator==(const Upkeep& a, const Upkeep& b) {
    return std::tie(a.has_duplicates, a.expiry_ms, a.history_ms, a.added_recently) ==
           std::tie(b.has_duplicates, b.expiry_ms, b.history_ms, b.added_recently);
  }
};

/// All that the store knows of a channel, but its strokes.
struct StoredChannel {
  std::vector<StoredHead> heads = {};          ///< by origin. Empty: the channel has no strokes here
  std::optional<DeletionPlace> deletion = {};  ///< of its drawing
  Upkeep upkeep = {};
  bool is_changed = false;           ///< it has got strokes since its last PutToRest
  bool is_leaving = false;           ///< a GiveAway has begun to erase its strokes, and must be repeated
  std::optional<Cursor> given = {};  ///< GiveAway::Item::own. Nothing: this node has never dropped its copy
  // See model/drawing_size.h. Both may lack the strokes of the last seconds.
  std::uint64_t bytes = 0;
  std::uint64_t drawing_bytes = 0;  ///< of its whole drawing, with files and document
  Op freeze_op = 0;                 ///< of its drawing: see model/freeze_stroke.h
  RangeSet forgotten = {};          ///< its permanent removals: see ReadDone
};

/// The part of the index that a starting core needs.
struct StoreAtStart {
  std::uint64_t channels = 0;
  std::uint64_t deletions = 0;      ///< deleted drawings
  StoredChannel of_deletions = {};  ///< kDeletionsChannel
  bool has_index = true;            ///< false: there was no room for it. Then no channel counts as changed or due
  std::uint64_t position = 0;       ///< see Committed
};

// Meta entries of the core. A store that rebuilds its index deletes them.
inline constexpr const char* kSearchedMark = "searched";  ///< see core/sync/home_search.h
inline constexpr const char* kPlannedMark = "planned";    ///< see core/retention/compaction.h

// ---- queries that read ------------------------------------------------------------------------------------------------

struct LookUp {
  std::vector<Channel> channels;
  bool is_urgent = false;  ///< a client may wait for it: it must not wait for other kinds of queries
};
struct LookedUp {
  std::vector<StoredChannel> channels;  ///< in the order of the query
};

/// Lists the channels that have strokes here, range after range, and in each by hash and name.
struct ListChannels {
  std::vector<HashRange> ranges;
  std::size_t limit = 0;  ///< at least 1. An answer has all channels of its last hash, also past the limit
};
struct ListedChannel {
  Channel name;
  bool has_removals = false;  ///< see StoredHead
};
struct ChannelsListed {
  std::vector<ListedChannel> channels;
  std::vector<HashRange> rest;  ///< of the ranges, past the limit
  std::uint64_t deletions = 0;  ///< all deleted drawings
};

/// Asks for a filter with all drawings of which a LookUp can find something. May take a second.
struct FilterDrawings {
  std::size_t words = 1;  ///< see DrawingFilter

  /// A store with more gets no filter: too many bits would be set, and each start would read too much.
  std::uint64_t drawings_max() const {
    return std::uint64_t{words} * 8;
  }
};
struct DrawingsFiltered {
  std::optional<DrawingFilter> filter;  ///< nothing: the store has too many drawings, or no index
};

/// Lists a page of the revocations, each once.
struct ListRevocations {
  std::size_t limit = 10'000;            ///< at least 1
  std::optional<Revocation> after = {};  ///< the last one of the previous page
};
struct RevocationsListed {
  std::vector<Revocation> revocations;  ///< by `until_s`, the latest first
};

/// A changed channel is due at this time, whatever its Upkeep says.
constexpr std::uint64_t kChangedDueMs = 0;
/// The same for a deleted channel of which the store still has strokes. All plans are later.
constexpr std::uint64_t kDeletedDueMs = 1;

struct DueChannel {
  std::uint64_t due_ms = 0;
  Channel name = {};
  bool has_history = false;  ///< Upkeep::history_ms is set
};
/// Lists the channels that are due, by time and name.
struct ListDue {
  DueChannel after;
  std::uint64_t until_ms = 0;  ///< included
  std::size_t limit = 0;
};
struct DueListed {
  std::vector<DueChannel> channels;
};

/// The hashes that begin with the first `depth` (0 to 16) hexadecimal digits of `prefix`.
struct HashPrefix {
  static constexpr unsigned kDepthMax = 16;

  unsigned depth = 0;
  std::uint64_t prefix = 0;

  HashRange range() const {
    const std::uint64_t low = depth >= kDepthMax ? 0 : UINT64_MAX >> (4 * depth);
    return {prefix & ~low, prefix | low};
  }
};
/// Sums up the channels of which two nodes are homes. The store keeps such sums up to date for the lists that it is asked about.
struct SumRanges {
  std::shared_ptr<const NodeList> list;
  std::uint64_t list_hash = 0;
  std::uint64_t other_list_hash = 0;  ///< its sums stay, too. Those of all further lists are deleted
  NodeId self;                        ///< on the list
  NodeId peer;                        ///< any name, if there are no ranges
  std::vector<HashPrefix> ranges;
};
struct RangeSum {
  std::uint64_t hash = 0;  ///< xor of core::state_of() over the channels
  std::uint64_t channels = 0;
};
struct RangesSummed {
  bool is_ready = false;       ///< false: the store has computed a further part of a new list's sums. Ask again
  std::vector<RangeSum> sums;  ///< in the order of the query
};

// ---- queries that write -----------------------------------------------------------------------------------------------

/// Stores the plans of channels, which then do not count as changed. Leaves out those that are deleted, or have other strokes by now.
struct PutToRest {
  struct Item {
    Channel channel;
    std::uint64_t state_hash = 0;  ///< xor of core::head_hash() over its heads
    Upkeep upkeep;
    /// Heads whose running hash peers have told (core/sync/running_hashes.h). They replace stored ones with the same seq and an unknown hash.
    std::vector<StoredHead> learned = {};
  };
  std::vector<Item> items;
};
struct PutToRestDone {
  bool done = false;  ///< false: the store has no room
};

/// Erases channels that their homes have, and keeps a record of each. Leaves out those with removed strokes in their history, which
/// a home may lack. No Append of these channels is under way.
struct GiveAway {
  struct Item {
    Channel channel;
    Cursor own;  ///< how far this node's processes have numbered its strokes
  };
  std::vector<Item> items;
};
struct GivenAway {
  std::uint64_t channels = 0;  ///< that are gone
  std::uint64_t strokes = 0;
};

/// Adds removed strokes from another store to a channel's history. Leaves out those that the log or the history has, those that were removed
/// permanently, and those for which the log has no gap. If it adds any, the channel counts as changed, so that a new process plans their expiry.
struct AddToHistory {
  struct Entry {
    StrokePtr stroke;
    std::uint64_t removed_at = 0;  ///< see Compact. Not 0
  };
  Channel channel;
  std::vector<Entry> entries;  ///< in any order
  bool may_write = true;       ///< false: only finds out whether any would be added
};
struct AddedToHistory {
  bool done = false;  ///< false: some entries are missing, because the store has no room or may not write
  std::uint64_t oldest_removed = 0;  ///< the lowest `removed_at` that was added; 0: nothing was
};

using IndexQuery = std::variant<LookUp, ListChannels, FilterDrawings, ListDue, SumRanges, PutToRest, GiveAway,
                                ListRevocations, AddToHistory>;
/// In the order of IndexQuery.
using IndexAnswer = std::variant<LookedUp, ChannelsListed, DrawingsFiltered, DueListed, RangesSummed, PutToRestDone,
                                 GivenAway, RevocationsListed, AddedToHistory>;

}  // namespace inkmesh
