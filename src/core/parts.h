// Routes events and messages to the core's parts. Each folder lists its own parts in a struct, and knows only the folders before it.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/clients/client_parts.h"
#include "core/cluster/cluster_parts.h"
#include "core/cluster/timing.h"
#include "core/log/log_parts.h"
#include "core/rebalance/rebalance_parts.h"
#include "core/replication/replication_parts.h"
#include "core/retention/retention_parts.h"
#include "core/sync/sync_parts.h"
#include "inkmesh/core.h"

namespace inkmesh {

/// A function for std::visit: one for each type, and one for all others.
template <typename... Functions>
struct Cases : Functions... {
  using Functions::operator()...;
};
template <typename... Functions>
Cases(Functions...) -> Cases<Functions...>;

struct Core::Parts final : core::Router,
                           core::HelloContext,
                           core::ClusterParts,
                           core::LogParts,
                           core::ReplicationParts,
                           core::SyncParts,
                           core::RebalanceParts,
                           core::ClientParts,
                           core::RetentionParts {
  Parts(const CoreSettings& given, const StoreAtStart& stored);

  /// Refuses a client's request if too many wait for a hanging disk. Otherwise Core::behind() keeps that number bounded.
  bool shed(const Event& event);
  /// Takes an event to its part, now or once its channel is known.
  void admit(Event& event) override;
  void take(Event& event, core::ChannelLog* log) override;
  void on_deletion(const Stroke& deletion, bool is_stored) override;

  core::ListPosition list_position() const override;
  bool has_handed_off(const Hello& hello) const override;
  void on_witnessed(core::NodeIx peer, const StorePosition& position) override;
  void on_role(const core::Role& role) override;

  // Events from clients.
  void on(const ConnOpened& event);
  void on(const AccessChanged& event);
  void on(const Subscribe& event, core::ChannelLog& log);
  void on(const Unsubscribe& event);
  void on(SignalSent& event);
  void on(const PresenceRequest& event);
  void on(HistoryRequest& event, const core::ChannelLog& log);
  void on(MergeLogs& event);
  // From the store.
  void on(const Committed& event);
  void on(const AppendFailed& event);
  void on(ReadDone& event);
  void on(Compacted& event);
  void on(const DamageFound& event, const core::ChannelLog& log);
  void on(IndexAnswered& event);
  void on(const StoreFill& event);
  void on(const FreeMemory& event);
  void on(const LimitsChanged& event);
  void on(const ListChanged& event);
  void on(RelayToPeer& event);
  // From the mesh.
  void on(const GossipReceived& event);
  void on(FrameReceived& event);
  void on(const PeerAnswered& event);
  void on(const PeerDialled& event);
  void on(const PeerDisconnected& event);
  void on(const OtherVersion& event);
  void on(const StrangerRefused& event);
  void on(const KeyRefused& event);
  // By the clock.
  void on(const Tick& event);
  void on(const Drain& event);

  // Messages of a frame.
  void take(core::NodeIx peer, LinkMessage& message);
  /// Passes a message to on() together with its channel. If that is cold, the message waits, and passes take() again once it is loaded.
  template <typename Message>
  void with_log(core::NodeIx peer, Message& message, const Channel& channel, core::Urgency urgency);
  void on(core::NodeIx peer, StrokeRun& run, core::ChannelLog& log);
  void on(core::NodeIx peer, const Fetch& fetch, core::ChannelLog& log);
  void on(core::NodeIx peer, const Confirm& confirm, core::ChannelLog& log);
  void on(core::NodeIx peer, const Offer& offer, core::ChannelLog& log);
  void on(core::NodeIx peer, const HeadsWanted& wanted, core::ChannelLog& log);
  void on(core::NodeIx peer, Pull& pull, core::ChannelLog& log);
  void on(core::NodeIx peer, HistoryPull& pull, core::ChannelLog& log);
  void on(core::NodeIx peer, const PullDone& done, core::ChannelLog& log);
  void on(core::NodeIx peer, const HashWanted& wanted, core::ChannelLog& log);
  void on(core::NodeIx peer, Pull& message);
  void on(core::NodeIx peer, Heads& message);
  void on(core::NodeIx peer, const InterestWant& message);
  void on(core::NodeIx peer, const HandoverQuery& message);
  void on(core::NodeIx peer, const ListProgress& progress);

  /// The sender of a message. Nothing: the message comes from a process that is no peer, and is ignored.
  std::optional<core::NodeIx> sender(const NodeId& id, const Epoch& epoch);
  /// After each event that may have begun a session with the peer, and before its messages are handled.
  void check_session(core::NodeIx peer);
  void on_interest(core::NodeIx peer, const core::Interest::Change& change);
  /// Records of the channel are damaged on the disk.
  void want_repairs(const Channel& channel, const std::vector<ReadDone::Damaged>& records);
  void leave(ConnId conn, core::ChannelLog& log);

  // A change of the node list.
  void advance_list_change();
  void begin_move();
  void take_list(core::ListChange::Step step);
  void leave_list();
  void update_contacts(const std::vector<core::NodeIx>& before);

  void forget_deleted(core::ChannelLog& log, const DeletionPlace& deletion);
  void close_document(const core::ChannelLog& log);
  void on_woken(core::ChannelLog& log, bool is_changed);
  /// The passes over the store go on.
  void advance_passes();
  /// See ChannelLogs::rest().
  core::ChannelLogs::Need review(core::ChannelLog& log);
  /// Status shows a busy channel also while it is at rest.
  void note_busy(const core::ChannelLog& log);
  /// Answers `unavailable` while a starting or shut-out node does not know which channels were deleted. Returns true when it did.
  bool refuse_early_reader(ConnId conn, std::optional<RequestId> id);
  /// Decides whether this node takes clients.
  void admit_clients();
  void gossip(GossipBody body);
  void send_heartbeat();
  void end_turn();

  std::vector<Problem> not_ready_reasons() const;
  /// A peer answers but has not called back, so the two could not acknowledge a stroke if a rolling restart stopped the next node.
  bool awaits_calls() const;
  /// The reason why a starting node waits; null: it does not.
  const char* start_waits_for() const;
  /// The same at any time, because a running node may learn that it has lost revocations.
  const char* waits_for() const;
  CoreStatus status();
  std::vector<ChannelStatus> busy_channels();
  std::vector<Waiting> waiting() const;
  void check_invariants() const;

  core::ByPeer<std::uint32_t> sessions;          ///< by peer: the last one that check_session() has seen
  core::ByPeer<std::uint64_t> received_strokes;  ///< by peer
  std::vector<Problem> impairments;              ///< see Impaired
  bool was_ready = false;
  MonotonicMs started_ms = 0;
  MonotonicMs awaited_calls_ms = 0;  ///< the last tick with awaits_calls()
  MonotonicMs tick_ms = 0;
  MonotonicMs heartbeat_ms = 0;
};

}  // namespace inkmesh
