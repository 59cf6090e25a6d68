// Wall clocks: whether this node's or a peer's is wrong, and which nodes have published strokes with times far in the future.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/cluster/cluster_map.h"
#include "core/cluster/membership.h"
#include "core/cluster/turn.h"
#include "inkmesh/status_values.h"

namespace inkmesh::core {

constexpr std::int64_t kClockOffsetMaxMs = 60'000;
/// For how many nodes it is kept how far ahead their strokes' times are: more than a node list may have.
constexpr std::size_t kFurthestMax = 1024;

class Clocks {
 public:
  Clocks(Turn& turn, const ClusterMap& cluster, const Membership& membership)
      : turn_(turn), cluster_(cluster), membership_(membership) {}

  /// `wall_us`: the peer's time when it sent a heartbeat.
  void note_time(NodeIx peer, TimeUs wall_us);
  /// Logs when this node's clock turns wrong or right.
  void tick();

  /// How far the peer's clock is ahead of ours. Nothing: its current process has sent no heartbeat.
  std::optional<std::int64_t> offset_ms(NodeIx peer) const;
  /// A time that the peer's clock has passed, unless it was set back since its last heartbeat. Without a heartbeat, our own clock counts.
  TimeUs earliest_time(NodeIx peer) const;
  /// How far our clock is ahead of the median of all clocks, ours included.
  std::int64_t lead_ms() const;
  /// "70 s off the median of all nodes".
  std::string error() const;
  /// A node with a wrong clock accepts no publishes.
  bool is_wrong() const {
    const std::int64_t lead = lead_ms();
    return lead > kClockOffsetMaxMs || lead < -kClockOffsetMaxMs;
  }
  /// The same for a peer's clock, as that peer sees it.
  bool is_wrong(NodeIx peer) const;

  /// The store holds strokes of that origin with times up to `ts`.
  void holds(const Origin& origin, TimeUs ts);
  /// Strokes of that origin have arrived whose times are more than a day ahead, up to `ts`.
  void ahead(const Origin& origin, TimeUs ts);
  /// Nodes whose strokes have times more than a day ahead.
  std::vector<StrokesAhead> strokes_ahead() const;

 private:
  struct Offset {
    std::int64_t ms = 0;
    std::uint32_t session = 0;  ///< in which it was measured
    TimeUs sent_us = 0;         ///< the peer's time in that heartbeat
    MonotonicMs heard_ms = 0;
  };
  struct Furthest {
    TimeUs ts = 0;
    MonotonicMs logged_ms = 0;
  };

  /// The clock that is nearest to `of` among the middle ones, as an offset from ours. There are two for an even number of nodes.
  std::int64_t middle_ms(std::int64_t of) const;
  std::uint64_t ahead_ms(TimeUs ts) const;

  Turn& turn_;
  const ClusterMap& cluster_;
  const Membership& membership_;
  ByPeer<std::optional<Offset>> offsets_;
  // Every publish needs the lead. It changes with a heartbeat, and when a peer goes down or comes up, which begins a session.
  mutable std::int64_t lead_ms_ = 0;
  mutable std::uint64_t lead_sessions_ = 0;  ///< Membership::sessions() at `lead_ms_`; 0: a heartbeat has come since
  bool is_logged_ = false;                   ///< that our clock is wrong
  /// The latest time of each node's strokes, whether the node is on our list or not.
  std::map<NodeId, Furthest, std::less<>> furthest_;
};

}  // namespace inkmesh::core
