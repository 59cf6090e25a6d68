// The log of every channel on this node: numbers strokes, and knows which of them are appended, committed and visible.
//
//   appended    given to the store, in order
//   committed   on this node's disk. The last committed number of an origin is its head
//   visible     allowed to be sent to subscribers. A client's stroke is visible once it is committed (with durability
//               async: once it is numbered). A peer's stroke is visible once it is appended, because it was visible
//               at its origin, unless it may be an orphan: see needs_op_check()
//
// ChannelLogs is the only writer of these three. ChannelCache decides which channels are in memory.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "core/log/channel_cache.h"
#include "core/log/witnessed_time.h"
#include "inkmesh/config.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "model/op_index.h"

namespace inkmesh::core {

/// The sender of strokes that clients of this node published.
constexpr NodeIx kFromClient = UINT32_MAX;
/// The sender of strokes that were merged from a folder (core/sync/merges.h).
constexpr NodeIx kFromFolder = UINT32_MAX - 1;

/// The memory for recent strokes: the most, and the least while memory is short.
constexpr std::uint64_t kRecentBytesMax = std::uint64_t{128} << 20;
constexpr std::uint64_t kRecentBytesMin = std::uint64_t{4} << 20;

class ChannelLogs : public ChannelCache {
 public:
  ChannelLogs(Turn& turn, const ClusterMap& cluster, const DeletedChannels& deleted, WitnessedTime& witnessed,
              Origin own, Durability durability, const CoreLimits& limits);

  /// Forgets the channel's strokes. It stays in memory, because lists may refer to it.
  void mark_deleted(ChannelLog& log, DeletionPlace deletion);
  /// The last Append that was given to the store.
  Ticket last_append() const {
    return last_append_;
  }
  /// True once the store has answered that Append and all before it.
  bool answered(Ticket append) const {
    return waiting_.empty() || waiting_.front().ticket > append;
  }

  /// Rises whenever the store refuses strokes, which may have been visible.
  std::uint64_t generation() const {
    return generation_;
  }

  Durability durability() const {
    return durability_;
  }

  // ---- appending ----------------------------------------------------------------------------------------------------

  /// False while too much waits for the store: publishes are refused, runs of peers are asked for again later.
  bool takes_publishes() const {
    return waiting_bytes_ < publish_bytes_max_;
  }
  bool takes_runs() const {
    return waiting_bytes_ < run_bytes_max_;
  }

  /// Of the strokes that wait for the store.
  std::uint64_t waiting_bytes() const {
    return waiting_bytes_;
  }
  /// More waits for the store than it writes in some milliseconds.
  bool behind() const {
    return waiting_bytes_ > kBehindBytes;
  }

  /// Gives the stroke its place, number and time, and appends it. Without a client it is the node's own: its client is then the
  /// origin, and its op the number.
  StrokePtr number(ChannelLog& log, Stroke&& stroke);

  enum class Accepted {
    appended,
    known,  ///< every stroke was appended before
    ahead,  ///< the run begins past the next number: nothing was appended
    busy,   ///< too much waits for the store: nothing was appended
  };
  /// Appends those strokes of a peer's run that follow what is here, and leaves only these in `strokes`. Most are visible now.
  /// `origin_log`: of their origin. With another result than `appended`, `strokes` is unchanged.
  Accepted accept(ChannelLog& log, OriginLog& origin_log, Strokes& strokes, NodeIx from, AwaitedBy awaited_by);

  /// Emits one Append with the turn's strokes.
  void flush();

  /// This process's strokes that became visible since the last call. They stay in memory until then.
  /// `own`: the channel's log of own().
  static Strokes take_own(ChannelLog& log, const OriginLog& own);

  // ---- the store's answers ------------------------------------------------------------------------------------------

  struct Appended {
    ChannelRef log;
    OriginLog* origin_log = nullptr;
    StrokePtr stroke;
    NodeIx from = kFromClient;
    std::uint64_t running_hash = 0;  ///< after the stroke
    bool became_visible = false;     ///< with its commit
  };
  using Batch = SmallVector<Appended>;
  /// The strokes of that Append are committed now. Empty for an Append that was taken back.
  Batch committed(Ticket ticket);

  /// The store refused an Append, and with it every later one: their numbers are free again. All of their strokes;
  /// empty for a ticket that was taken back before. Those that were visible stay so until hide_uncommitted().
  Batch take_back(Ticket ticket);
  static void hide_uncommitted(OriginLog& origin_log);

  // ---- unknown running hashes (running_hashes.h) --------------------------------------------------------------------

  /// The running hash of the committed head, where it is unknown. Does nothing while strokes are on their way to the store.
  void learn_hash(ChannelLog& log, OriginLog& origin_log, std::uint64_t running_hash);

  /// What is known of an op whose stroke, or the gap that has replaced it, is on its way to the store.
  std::optional<KnownOp> pending_op(const Channel& channel, const ClientName& client, Op op) const;

  // ---- memory -------------------------------------------------------------------------------------------------------

  /// Ends a turn: of the channels in which strokes were committed it keeps the last ones only.
  void trim_turn();
  /// The limit for all strokes in memory together.
  void set_recent_bytes_max(std::uint64_t bytes) {
    recent_bytes_max_ = bytes;
  }
  /// Lets go of committed strokes of channels that are quiet now.
  void trim_quiet();

  std::uint64_t recent_bytes() const {
    return recent_bytes_;
  }

  /// Walks all strokes in memory: see Core::check_invariants().
  void check_invariants() const;

 private:
  static constexpr std::uint64_t kBehindBytes = std::uint64_t{1} << 20;

  struct AppendUnderWay {
    Ticket ticket = 0;
    Batch strokes;
  };

  void append(ChannelLog& log, OriginLog& origin_log, const StrokePtr& stroke, NodeIx from, AwaitedBy awaited_by);
  bool is_late(const Stroke& stroke) const;
  /// True if a peer's stroke becomes visible only with its commit, which tells whether it is a duplicate (core/clients/orphans.h).
  bool needs_op_check(const ChannelLog& log, const Stroke& stroke) const;
  static std::uint64_t checked_recent_bytes(const OriginLog& origin_log);
  void trim(ChannelLog& log, OriginLog& origin_log, std::size_t keep);

  WitnessedTime& witnessed_;
  const Durability durability_;
  const std::uint64_t publish_bytes_max_;
  const std::uint64_t run_bytes_max_;

  Append next_;                         ///< the turn's strokes,
  Batch appended_;                      ///< and what is known of each
  std::deque<AppendUnderWay> waiting_;  ///< given to the store, in order
  std::uint64_t waiting_bytes_ = 0;
  Ticket last_append_ = 0;
  std::uint64_t generation_ = 1;
  OpIndex pending_ops_{turn_.hash_seed()};                    ///< of the strokes in appended_ and waiting_
  std::multimap<std::string_view, const Gap*> pending_gaps_;  ///< the gaps among them, by channel and then in order
  struct Recent {
    MonotonicMs appended_ms = 0;  ///< when a stroke was appended last, or later
    ChannelRef log;
  };
  std::deque<Recent> recent_;  ///< channels with strokes in memory, by time
  std::vector<Head> to_trim_;
  std::uint64_t recent_bytes_max_ = kRecentBytesMax;
  std::uint64_t recent_bytes_ = 0;
};

}  // namespace inkmesh::core
