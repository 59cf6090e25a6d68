// The core of a node: all decisions about strokes, subscribers and copies, as one state machine.
//
// The core decides and has no side effects; the caller acts. The same events at the same times give the same effects.
// One turn: step() for each event, end_turn() once, then apply all effects in order. The caller must
//   - answer every Append and Repair in the order given: with Committed once the strokes are durable, or with AppendFailed;
//   - store each MetaEntry before any later Append;
//   - look up the op of every Publish in the store before its step(), and put the result into `known`, or set `is_op_unread`;
//   - answer every Read, FindOp, Compact, Erase and AskIndex;
//   - send a SendFrame or report PeerDisconnected: a frame is never lost silently;
//   - return send credit for what has left a connection, or a slow client is never written to again;
//   - call step(Tick) no later than next_wakeup(), with the progress of its store, and then ask wants_test_write();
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
#include "inkmesh/core_limits.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/node_list.h"
#include "inkmesh/node_state.h"
#include "inkmesh/status_values.h"
#include "inkmesh/types.h"

namespace inkmesh {

struct CoreSettings : NodeList {
  NodeId self;                        ///< one of `nodes`
  Epoch epoch;                        ///< random, never used before
  std::vector<NodeSettings> entries;  ///< of `nodes` in the cluster file. The core only remembers them
  std::uint64_t addresses = 0;        ///< a hash of the ids and mesh addresses of all nodes in the cluster file
  Durability durability = Durability::sync;
  std::string store_path;             ///< names the disk in the log
  LimitSettings client_limits;        ///< `limits` of the cluster file, until LimitsChanged
  bool checks_tokens = false;         ///< the cluster file has `auth` with keys, until LimitsChanged
  std::vector<KeepRule> keep;         ///< the first one that matches a channel counts
  std::vector<SizeRule> size_limits;  ///< the same, until LimitsChanged
  MonotonicMs compact_after_ms =
      3'600'000;  ///< strokes are deleted so long after their removal, see core/retention/compaction.h
  MonotonicMs extra_copies_ms =
      86'400'000;  ///< an extra copy stays for so long after its last stroke, see core/rebalance/extra_copies.h
  std::uint32_t timer_scale =
      1;                        ///< divides the periods of compaction, anti-entropy and eviction. Above 1 only in tests
  std::uint64_t seed = 0;       ///< random, for request numbers
  std::uint64_t hash_seed = 0;  ///< random and never shown, for hash tables whose keys clients choose
  CoreLimits limits;
  std::map<std::string, std::string> meta;  ///< the store's meta entries, by name
  /// From plan_start(). If it has another list than these settings, that is in force, and the node begins to change it.
  NodeState state;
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
  /// clients where they are: what it takes later, it can take in fair order. A hanging disk is no such reason, because the node
  /// must still answer its monitoring.
  bool behind() const;
  /// After end_turn(): true while this node or a peer is behind with the work that strokes cause later. The caller should then read the
  /// clients that send the most only slowly. See core/clients/backlogs.h.
  bool has_backlog() const;
  /// After step(Tick): true if the store should write and flush a block, because no commit has shown for a while how its disk is.
  bool wants_test_write() const;
  /// True while a listed node does not answer: it may have strokes that this one lacks.
  bool node_is_away() const;
  /// Histories are incomplete only because a restarted node might have been rolled back. That can last for days, so nobody should wait.
  bool lacks_only_witnesses() const;
  /// False while a starting node has not learned of the deletions of the time when it was down, and while the cluster shuts it out.
  bool knows_deletions() const;
  /// False as well while the node may have lost revocations. It must accept no token then.
  bool knows_revocations() const;
  /// Strokes from before this time are older than `days`, even if a clock is wrong. 0: none is.
  TimeUs older_than(std::uint32_t days) const;
  /// Valid until the next step().
  const NodeList& list_in_force() const;
  /// True if the peer is reachable, and has announced that capability. Nothing: there is no such peer.
  std::optional<bool> can_send(const NodeId& peer, Capability capability) const;
  /// True if the last process of some peer that this node has heard lacks the capability.
  bool has_peer_without(Capability capability) const;
  /// The strokes of a channel with a subscriber that are visible here. A subscriber whose connection was full may not have got them yet.
  Cursor visible(const Channel& channel) const;
  /// inkmesh/core_status.h has the result.
  CoreStatus status() const;
  /// That part of status(), which takes much less time.
  ListChangeStatus list_change() const;

  // For surveys (inkmesh/survey.h).

  /// The other nodes on the list in force and on the next one.
  std::vector<NodeId> contacts() const;
  /// True while the store may lack strokes that this node has helped to acknowledge.
  bool may_lack_strokes() const;
  /// True if each acknowledged stroke is on this node or on one of these peers, provided that none of them may_lack_strokes().
  bool is_covered_by(const std::vector<NodeId>& peers) const;
  /// Adds those connections of clients that match and that `is_wanted`, in the order of their ids. Looks at each connection.
  void list_connections(const ConnectionsWanted& wanted, bool (*is_wanted)(ConnId), ConnectionPage& page) const;

  // For checkers.

  /// After end_turn(): checks the invariants that are too costly for a real node. A broken one ends the process (base/invariant.h).
  void check_invariants() const;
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
