// What a core reports about itself and its peers: Core::status(). /status and /metrics are made from it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "inkmesh/disk_loss.h"
#include "inkmesh/duration_histogram.h"
#include "inkmesh/node_list.h"
#include "inkmesh/problem.h"
#include "inkmesh/resync_reason.h"
#include "inkmesh/status_values.h"
#include "inkmesh/types.h"

namespace inkmesh {

/// This node's knowledge of a peer. Counters begin with this process.
struct PeerStatus {
  NodeId id;
  std::string state;         ///< "up", "suspect", "down", "unknown"
  Epoch epoch;               ///< empty: never heard from
  bool full = false;         ///< its store is full
  bool has_standin = false;  ///< as a home, it was down or late in the last seconds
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

// clang-format off

/// The core's plain numbers. Each row declares a field of CoreStatus and the metric `inkmesh_NAME` that shows it: METRIC(field, name, help).
/// A name that ends in `_total` is a counter since this process began. Any other is a gauge.
#define INKMESH_CORE_METRICS(METRIC) \
  METRIC(channels, "channels", "Channels in this node's store.") \
  METRIC(interest_channels, "interest_channels", "Channels that clients of this node have open.") \
  METRIC(subscriptions, "subscriptions", "Open subscriptions of this node's clients.") \
  METRIC(paused_subscriptions, "paused_subscriptions", \
         "Subscriptions that get no strokes until their client reads what was sent.") \
  METRIC(channel_origins_max, "channel_origins_max", \
         "Node processes that wrote to one channel, for the channel with the most: the length of its cursor.") \
  METRIC(strokes_accepted, "strokes_accepted_total", "New strokes from this node's clients.") \
  METRIC(strokes_delivered, "strokes_delivered_total", "Strokes sent to clients, counted for each recipient.") \
  METRIC(signals_delivered, "signals_delivered_total", "Signals sent to clients, counted for each recipient.") \
  METRIC(duplicates, "duplicates_total", "Publishes that were known already and not stored again.") \
  METRIC(cursors_ahead, "cursors_ahead_total", \
         "Readers that were told to start over, because their cursors had strokes that no node has.") \
  METRIC(pending_acks, "acks_waiting", "Strokes that are not yet on enough disks to be acknowledged.") \
  METRIC(standins, "standins", "Channels that another node stores in place of a home that is down or slow.") \
  METRIC(pulls, "pulls_total", "Ranges of strokes that this node asked its peers for.") \
  METRIC(forks, "forks_total", "Times that a peer had different data for the same stroke. Alert on any increase.") \
  METRIC(damaged_records, "damaged_records", \
         "Records that failed their checksum and that no peer has replaced yet.") \
  METRIC(repairs, "repairs_total", "Damaged records replaced with copies from peers.") \
  METRIC(compactions_due, "compactions_due", \
         "Channels with removed strokes that are still to be deleted from the disk.") \
  METRIC(strokes_compacted, "strokes_deleted_total", "Removed strokes that were deleted from the disk.") \
  METRIC(deleted_channels, "deleted_channels", "Channels that were permanently deleted.") \
  METRIC(erasing_channels, "deleted_channels_unfinished", "Deleted channels of which the store still has strokes.") \
  METRIC(recent_bytes, "recent_strokes_bytes", \
         "Memory for recent strokes and for strokes that are not on the disk yet.")

// clang-format on

/// Gauges, and counters since this process began.
struct CoreStatus {
  NodeId self;
  Epoch epoch;
  bool ready = false;  ///< the node takes clients
  std::vector<Problem> not_ready_reasons;
  bool needs_resync = false;
  ResyncReason resync_reason{};  ///< while needs_resync
  bool lists_differ = false;     ///< some node has another node list, replicas or ack, or is not on ours
  /// Silent peers that alone could tell whether a restarted node was rolled back. No history is complete here without them.
  std::vector<NodeId> missing_witnesses;
  ListChangeStatus list_change;
  std::string cluster_id;               ///< 16 hexadecimal digits; empty: the cluster has none yet
  std::vector<NodeId> removed_by;       ///< peers that say that this node was removed from the cluster
  std::vector<RefusedProcess> refused;  ///< at most 32
  std::vector<GivenUpNode> given_up;
  std::optional<DiskLoss> disk_loss;  ///< of the last 30 days, unless it is resolved
  std::string
      lacks_quorum;  ///< the nodes that are up are not these, which an acknowledgement needs: "2 machines". Empty: they are
  bool full = false;  ///< an append found no room in the last 2 s
  bool is_over_fill =
      false;  ///< it refuses strokes for lack of room. After 90 % that lasts until less than 88 % is used
  DiskStatus disk;
  DurationHistogram ack_durations;  ///< from the turn that takes a publish to the turn that acknowledges it
  Epoch superseded_by;              ///< the process that the peers use in place of this one; empty: none
  std::vector<PeerStatus> peers;
  std::vector<ChannelStatus> busy_channels;  ///< at most 24, in no order
  std::vector<StrokesAhead> strokes_ahead;
  std::int64_t clock_lead_ms = 0;                ///< this node's clock minus the median of all clocks
  std::vector<DamagedChannel> damaged_channels;  ///< at most 24, in no order
  std::vector<LostStrokes> lost_strokes;         ///< at most 1,000, also of earlier processes; the latest first
  std::uint64_t lost_unlisted = 0;               ///< lost strokes of drawings that did not fit into `lost_strokes`
  std::uint64_t damage_overflows = 0;            ///< how often a damaged record did not fit into the list of repairs
  std::vector<Channel> forked_channels;          ///< also of earlier processes, by name; see kForkedChannelsMax
#define INKMESH_METRIC_FIELD(field, name, help) std::uint64_t field = 0;
  INKMESH_CORE_METRICS(INKMESH_METRIC_FIELD)
#undef INKMESH_METRIC_FIELD

  // Only in /status.
  std::uint64_t channels_in_memory = 0;
  std::uint64_t copies_given_away = 0;
  TimeUs cursor_ahead_us = 0;  ///< when `cursors_ahead` last rose

  // For checkers.
  std::uint64_t connections = 0;
  std::uint64_t held_publishes = 0;
  std::uint64_t pulls_in_flight = 0;
  std::uint64_t history_pages = 0;  ///< requested and not answered
};

}  // namespace inkmesh
