// What a core reports about itself and its peers: Core::status(). /status and /metrics are made from it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "inkmesh/node_list.h"
#include "inkmesh/resync_reason.h"
#include "inkmesh/status_values.h"
#include "inkmesh/types.h"

namespace inkmesh {

/// This node's knowledge of a peer. Counters begin with this process.
struct PeerStatus {
  NodeId id;
  std::string state;  ///< "up", "suspect", "down", "unknown"
  Epoch epoch;        ///< empty: never heard from
  bool full = false;  ///< its store is full
  bool needs_resync = false;
  bool resync_waits = false;                  ///< this node's resync waits for the peer
  bool same_list = false;                     ///< it has this node's node list, replicas and ack
  std::optional<DuplicateProcess> duplicate;  ///< another process runs under its id
  std::uint8_t other_version = 0;             ///< of the mesh protocol, where it is not ours; 0: ours, or silent
  bool handed_over = false;                   ///< this node has everything that the peer holds for it
  std::uint64_t deletions_missing = 0;        ///< deletions of channels that it has not confirmed
  std::uint64_t lag_strokes = 0;              ///< strokes that it has to store and has not confirmed
  std::uint64_t inflight_bytes = 0;           ///< of strokes that were sent to it and are not confirmed
  std::uint64_t round_trip_ms = 0;            ///< that time limits follow; 0: not known, or it is in this zone
  std::int64_t clock_offset_ms = 0;           ///< its wall clock minus ours
  std::uint64_t interest_channels = 0;
  std::uint64_t provisional_interest = 0;  ///< see CoreLimits
  Forwarded forwarded_interest;            ///< because its clients have the channel open
  Forwarded forwarded_home;                ///< only because it is a home of the channel
  Forwarded forwarded_standin;             ///< only because it stands in for a home
  std::uint64_t forwarded_signals = 0;
  std::uint64_t received_strokes = 0;
  std::uint64_t frames_sent = 0;
  std::uint64_t frames_received = 0;
  std::uint64_t antientropy_bytes = 0;  ///< of digests and offers to it, about
};

/// A channel that clients of this node have used lately.
struct ChannelStatus {
  Channel name;
  std::uint64_t subscribers = 0;  ///< to the drawing, at this node. Those of its document are not counted
  std::uint64_t strokes = 0;      ///< from this node's clients
  std::uint64_t signals = 0;      ///< the same, since the channel is in the list
  std::vector<NodeId> homes;
  std::vector<NodeId> standins;
  std::vector<NodeId> interested;  ///< nodes whose clients have it open, maybe this one
};

/// Gauges, and counters since this process began.
struct CoreStatus {
  NodeId self;
  Epoch epoch;
  bool ready = false;  ///< the node takes clients
  std::vector<std::string> not_ready_reasons;
  bool needs_resync = false;
  ResyncReason resync_reason{};  ///< while needs_resync
  bool lists_differ = false;     ///< some node has another node list, replicas or ack, or is not on ours
  ListChangeStatus list_change;
  std::string cluster_id;               ///< 16 hexadecimal digits; empty: the cluster has none yet
  std::vector<NodeId> removed_by;       ///< peers that say that this node was removed from the cluster
  std::vector<RefusedProcess> refused;  ///< at most 32
  std::vector<GivenUpNode> given_up;
  std::string
      lacks_quorum;  ///< the nodes that are up are not these, which an acknowledgement needs: "2 machines". Empty: they are
  bool full = false;    ///< an append found no room in the last 2 s
  Epoch superseded_by;  ///< the process that the peers use in place of this one; empty: none
  std::vector<PeerStatus> peers;
  std::vector<ChannelStatus> busy_channels;  ///< at most 24, in no order
  std::vector<StrokesAhead> strokes_ahead;
  std::int64_t clock_lead_ms = 0;                ///< this node's clock minus the median of all clocks
  std::vector<DamagedChannel> damaged_channels;  ///< at most 24, in no order
  std::vector<LostStrokes> lost_strokes;         ///< at most 1,000, also of earlier processes; the latest first
  std::uint64_t connections = 0;
  std::uint64_t subscriptions = 0;
  std::uint64_t paused_subscriptions = 0;
  std::uint64_t channels = 0;  ///< in the store
  std::uint64_t channels_in_memory = 0;
  std::uint64_t copies_given_away = 0;
  std::uint64_t interest_channels = 0;
  std::uint32_t channel_origins_max = 0;  ///< the length of the longest cursor, of the channels that were used
  std::uint64_t strokes_accepted = 0;     ///< numbered by this node
  std::uint64_t strokes_delivered = 0;    ///< counted for each subscriber
  std::uint64_t signals_delivered = 0;
  std::uint64_t duplicates = 0;  ///< publishes of known ops
  std::uint64_t pending_acks = 0;
  std::uint64_t held_publishes = 0;
  std::uint64_t pulls_in_flight = 0;
  std::uint64_t history_pages = 0;    ///< requested and not answered
  std::uint64_t damaged_records = 0;  ///< being fetched from peers
  std::uint64_t standins = 0;         ///< channels that have one
  std::uint64_t pulls = 0;
  std::uint64_t forks = 0;  ///< times that a peer had other contents under the same numbers
  std::uint64_t repairs = 0;
  std::uint64_t recent_bytes = 0;  ///< of strokes in memory
  std::uint64_t deleted_channels = 0;
  std::uint64_t erasing_channels = 0;  ///< deleted ones of which the store still has something
  std::uint64_t compactions_due = 0;   ///< channels that may have removed strokes on the disk
  std::uint64_t strokes_compacted = 0;
};

}  // namespace inkmesh
