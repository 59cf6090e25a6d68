// The core of a node: all decisions about strokes, subscribers and copies, as one state machine.
//
// The core decides and has no side effects; the caller acts. The same events at the same times give the same effects.
// One turn: step() for each event, end_turn() once, then apply all effects in order. The caller must
//   - answer every Append and Repair in the order given: with Committed once the strokes are durable, or with AppendFailed;
//   - look up the op of every Publish in the store before its step(), and put the result into `known`, or set `is_op_unread`;
//   - answer every Read, FindOp, Compact, Erase and AskIndex;
//   - send a SendFrame or report PeerDisconnected: a frame is never lost silently;
//   - return send credit for what has left a connection, or a slow client is never written to again;
//   - call step(Tick) no later than next_wakeup();
//   - end the process on Halt. A new process gets a new epoch.
// One thread at a time may use a core. src/node/loop.cpp is the caller in a node, tests/sim the one in the simulator.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "inkmesh/config.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/node_list.h"
#include "inkmesh/resync_reason.h"
#include "inkmesh/types.h"

namespace inkmesh {

/// Bounds of the work that may wait in a node at once. Work over a bound is refused, or dropped and asked for again
/// later.
struct CoreLimits {
  std::size_t pending_acks = 200'000;          ///< publishes that wait for copies
  std::size_t held_publishes = 20'000;         ///< repeated publishes that wait for peers that may know them
  std::size_t pulls = 256;                     ///< in flight
  std::size_t channel_pulls = 32;              ///< in flight for one channel
  std::size_t waiting_pulls = 4096;            ///< of one peer, while its earlier ones are read
  std::size_t provisional_interest = 100'000;  ///< channels of one peer that are known from its pulls only
  std::size_t damaged_records = 10'000;        ///< that are fetched from peers
  std::size_t history_pages = 1000;            ///< for HTTP
  std::size_t owed_channels = 10'000;          ///< that stay in memory for one home that is down
  std::size_t filter_words = 1U << 18;         ///< of the DrawingFilter; 0: the store is asked for each new drawing
  std::uint64_t inflight_bytes = 8U << 20;     ///< of strokes that were sent to one peer and are not confirmed
  std::uint64_t publish_bytes = 32U << 20;     ///< waiting for the store, when publishes are refused
  std::uint64_t run_bytes = 64U << 20;         ///< waiting for the store, when strokes of peers are refused
  MonotonicMs rest_ms = 6000;  ///< a channel stays in memory for so long after its last stroke, at least
};

struct CoreSettings : NodeList {
  NodeId self;  ///< one of `nodes`
  Epoch epoch;  ///< random, never used before
  Durability durability = Durability::sync;
  std::uint32_t channels_per_connection = 256;
  std::size_t outbox_bytes = std::size_t{1} << 20;  ///< what one connection may have unsent
  std::vector<KeepRule> keep;                       ///< the first one that matches a channel counts
  MonotonicMs compact_after_ms = 3'600'000;  ///< strokes are deleted so long after their removal, see core/compaction.h
  MonotonicMs extra_copies_ms =
      86'400'000;          ///< an extra copy stays for so long after its last stroke, see core/extra_copies.h
  std::uint64_t seed = 0;  ///< random, for request numbers
  CoreLimits limits;
  std::map<std::string, std::string> meta;  ///< the store's meta entries, by name
};

/// Another process that runs under a node's id. Its frames are ignored.
struct DuplicateProcess {
  Epoch epoch;
  std::string address;  ///< empty: unknown
};

/// Strokes of a node have times more than a day ahead: its clock was wrong when it numbered them.
struct StrokesAhead {
  NodeId node;
  std::uint64_t ahead_ms = 0;  ///< of the latest time
};

/// Strokes of this node's clients that were sent to a peer.
struct Forwarded {
  std::uint64_t strokes = 0;
  std::uint64_t bytes = 0;  ///< about
};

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

/// Strokes of a channel that this node's disk returns wrongly.
struct DamagedChannel {
  Channel name;
  std::uint64_t strokes = 0;
  std::vector<NodeId> waits_for;  ///< nodes that may have a copy and have not answered yet
};

/// Strokes that were damaged at this node, and of which no node has a copy. Gaps have taken their place.
struct LostStrokes {
  Channel channel;
  std::uint64_t strokes = 0;
  TimeUs since_us = 0;  ///< when the first of them was given up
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

/// Something that waits in a core, for checkers.
struct Waiting {
  enum class What {
    stroke,        ///< the first one of an origin that is in memory
    ack,           ///< a publish waits for copies of that stroke
    subscriber,    ///< a subscriber is paused
    standin,       ///< a peer is a stand-in
    confirmation,  ///< a peer has to confirm an origin's strokes, from that one on
    in_flight,     ///< strokes are on their way to a peer
  };
  What what = What::stroke;
  Channel channel;
  Origin origin;  ///< empty: no stroke in particular
  Seq seq = 0;
  NodeId peer;
  ClientName client;
};

/// The listed nodes that were added since the store was complete, if that is the only change of the list. This node has never met them.
/// The caller should start the core without them, and add them with ListChanged: then no history waits for them.
std::vector<NodeId> added_nodes(const CoreSettings& settings);

class Core {
 public:
  Core(CoreSettings settings, const StoreAtStart& stored);
  ~Core();
  Core(const Core&) = delete;
  Core& operator=(const Core&) = delete;

  /// Appends the event's effects. Strokes for subscribers, frames and store writes wait for the end of the turn.
  void step(Event event, const Now& now, Effects& effects);
  void end_turn(const Now& now, Effects& effects);
  /// When the next Tick is due.
  MonotonicMs next_wakeup() const;

  /// Introduces this process to peers, on every link.
  Hello hello() const;
  /// True while the store reads for a client or a peer: the caller should not delay its next turn.
  bool reading() const;
  /// True while so much waits for the store, or for peers, that a further stroke would be late. The caller should leave requests of
  /// clients where they are: what it takes later, it can take in fair order.
  bool behind() const;
  /// True while a listed node does not answer: it may have strokes that this one lacks.
  bool node_is_away() const;
  CoreStatus status() const;
  /// That part of status(), which takes much less time.
  ListChangeStatus list_change() const;

  // For checkers.

  /// The channel's homes, in the channel's order.
  std::vector<NodeId> homes(const Channel& channel) const;
  std::vector<Waiting> waiting() const;
  /// The heads of the channel's committed strokes, without `ts`. None for a channel at rest.
  std::vector<StoredHead> committed(const Channel& channel) const;

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace inkmesh
