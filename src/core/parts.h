// The core's parts, in the order in which they depend on each other: each knows only those above it.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/clients/admission.h"
#include "core/clients/busy_channels.h"
#include "core/clients/connections.h"
#include "core/clients/fan_out.h"
#include "core/clients/history_pages.h"
#include "core/clients/presence.h"
#include "core/clients/publish.h"
#include "core/clients/repeated_publishes.h"
#include "core/clients/signals.h"
#include "core/clients/subscriptions.h"
#include "core/cluster/cluster_map.h"
#include "core/cluster/epoch_history.h"
#include "core/cluster/identity.h"
#include "core/cluster/interest.h"
#include "core/cluster/links.h"
#include "core/cluster/membership.h"
#include "core/cluster/refusals.h"
#include "core/cluster/removal_notices.h"
#include "core/cluster/timing.h"
#include "core/cluster/turn.h"
#include "core/log/basics.h"
#include "core/log/channel_log.h"
#include "core/log/due_channels.h"
#include "core/log/witnessed_time.h"
#include "core/rebalance/extra_copies.h"
#include "core/rebalance/list_change.h"
#include "core/rebalance/lost_nodes.h"
#include "core/replication/forwarding.h"
#include "core/replication/in_flight.h"
#include "core/replication/peer_copies.h"
#include "core/replication/peer_sender.h"
#include "core/replication/pending_acks.h"
#include "core/replication/replication.h"
#include "core/replication/standins.h"
#include "core/retention/compaction.h"
#include "core/retention/deletions.h"
#include "core/retention/former_readers.h"
#include "core/sync/anti_entropy.h"
#include "core/sync/catch_up.h"
#include "core/sync/delayed_events.h"
#include "core/sync/home_search.h"
#include "core/sync/lost_strokes.h"
#include "core/sync/pull_server.h"
#include "core/sync/repair.h"
#include "core/sync/running_hashes.h"
#include "inkmesh/core.h"

namespace inkmesh {

/// A function for std::visit: one for each type, and one for all others.
template <typename... Functions>
struct Cases : Functions... {
  using Functions::operator()...;
};
template <typename... Functions>
Cases(Functions...) -> Cases<Functions...>;

struct Core::Parts {
  explicit Parts(const CoreSettings& given);

  /// Takes an event to its part, now or once its channel is known.
  void admit(Event& event);
  /// See DelayedEvents::TakeEvent.
  void take(Event& event, core::ChannelLog* log);
  /// Publishes that have waited for the peers or the store.
  void publish_all(std::vector<Publish>&& publishes);
  void resume_clients();

  // Events from clients.
  void on(const ConnOpened& event);
  void on(const AccessChanged& event);
  void on(const Subscribe& event, core::ChannelLog& log);
  void on(const Unsubscribe& event);
  void on(SignalSent& event);
  void on(const PresenceRequest& event);
  void on(HistoryRequest& event, const core::ChannelLog& log);
  // From the store.
  void on(const Committed& event);
  void on(const AppendFailed& event);
  void on(const ReadDone& event);
  void on(const OpFound& event);
  void on(const Compacted& event);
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
  // By the clock.
  void on(const Tick& event);
  void on(const Drain& event);

  // Messages of a frame.
  void take(core::NodeIx peer, LinkMessage& message);
  void on(core::NodeIx peer, const Fetch& message);
  void on(core::NodeIx peer, const InterestWant& message);
  void on(core::NodeIx peer, StrokeRun& message);
  void on(core::NodeIx peer, Pull& message);
  void on(core::NodeIx peer, const PullDone& message);
  void on(core::NodeIx peer, const Heads& message);
  void on(core::NodeIx peer, const HandoverQuery& message);
  void on(core::NodeIx peer, const OpAnswer& message);
  void on(core::NodeIx peer, const Note& note);
  void on(core::NodeIx peer, const ListProgress& progress);

  /// The sender of a message. Nothing: the message comes from a process that is no peer, and is ignored.
  std::optional<core::NodeIx> sender(const NodeId& id, const Epoch& epoch);
  /// After each event that may have begun a session with the peer, and before its messages are handled.
  void check_session(core::NodeIx peer);
  void on_interest(core::NodeIx peer, const core::Interest::Change& change);
  /// Records of the channel are damaged on the disk.
  void want_repairs(const Channel& channel, const std::vector<ReadDone::Damaged>& records);
  void on(core::NodeIx peer, const Confirm& confirm);
  void on(core::NodeIx peer, const Offer& offer);
  void on(core::NodeIx peer, const HeadsWanted& wanted);
  void leave(ConnId conn, core::ChannelLog& log);

  // Hellos.
  /// A starting node dials its own address: another process may answer.
  void on_own_address(const Hello& hello);
  void after_hello(core::NodeIx peer, const Hello& hello);
  Epoch answer_stranger(const PeerDialled& call);
  /// Gives the cluster an id, if that is this node's task now.
  void found_cluster();
  Profile profile() const;
  void update_standing();
  /// Tells the mesh if profile() has changed.
  void announce();
  void set_peers();
  /// For people: why the cluster does not count this node. Empty: it does.
  std::string why_unlisted() const;

  // A change of the node list.
  /// The list that is in force when the process starts.
  static NodeList first_list(const CoreSettings& given);
  void begin_lists();
  void note_own_list();
  void account_for_former_nodes();
  void advance_list_change();
  void begin_move();
  void take_list(core::ListChange::Step step);
  void leave_list();
  void update_contacts(const std::vector<core::NodeIx>& before);

  /// `deletion`: a stroke of kDeletionsChannel.
  void on_deletion(const Stroke& deletion, bool is_stored);
  void forget_deleted(core::ChannelLog& log, const DeletionPlace& deletion);
  void on_woken(core::ChannelLog& log, bool is_changed);
  /// The passes over the store go on.
  void advance_passes();
  /// See ChannelLogs::rest().
  core::ChannelLogs::Need review(core::ChannelLog& log);
  /// Status shows a busy channel also while it is at rest.
  void note_busy(const core::ChannelLog& log);
  /// Answers `unavailable` while a starting or removed node does not know which channels were deleted. Returns true when it did.
  bool refuse_early_reader(ConnId conn, std::optional<RequestId> id);
  /// Decides whether this node takes clients.
  void admit_clients();
  void gossip(GossipBody body);
  void send_heartbeat();
  void end_turn();

  std::vector<std::string> not_ready_reasons() const;
  /// The reason why a starting node waits; null: it does not.
  const char* start_waits_for() const;
  CoreStatus status();
  std::vector<ChannelStatus> busy_channels();
  std::vector<Waiting> waiting() const;

  const CoreSettings settings;
  core::Turn turn;
  core::ClusterMap cluster;
  core::DeletedChannels deleted;
  core::WitnessedTime witnessed;
  core::ChannelLogs logs;
  core::Interest interest;
  core::EpochHistory epochs;
  core::Identity identity;
  core::RemovalNotices removal;
  core::Refusals refusals;
  core::Membership membership;
  core::Links links;
  core::Basics basics;
  core::RunningHashes hashes;
  core::Connections connections;
  core::FanOut fan_out;
  core::PeerCopies copies;
  core::InFlight in_flight;
  core::StandIns standins;
  core::Replication replication;
  core::PeerSender peer_sender;
  core::Forwarding forwarding;
  core::DueChannels due;
  core::HomeSearch search;
  core::AntiEntropy anti_entropy;
  core::LostNodes lost_nodes;
  core::ListChange list_change;
  core::CatchUp catch_up;
  core::DelayedEvents delayed;
  core::ExtraCopies extra_copies;
  core::PullServer pull_server;
  core::LostStrokes lost;
  core::Repairs repairs;
  core::Compaction compaction;
  core::FormerReaders former_readers;
  core::HistoryPages history_pages;
  core::Subscriptions subscriptions;
  core::Admission admission;
  core::PendingAcks acks;
  core::RepeatedPublishes repeated;
  core::Publisher publisher;
  core::Deletions deletions;
  core::Signals signals;
  core::Presence presence;

  core::ByPeer<std::uint32_t> sessions;          ///< by peer: the last one that check_session() has seen
  core::ByPeer<std::uint64_t> received_strokes;  ///< by peer
  /// A peer with this node's list has sent strokes of its own, or an earlier process has left the mark.
  bool has_peer_strokes = false;
  bool has_own_list_mark = false;  ///< as in the store: see note_own_list()
  std::string moving_mark;         ///< as in the store: see list_steps.cpp
  bool has_agreed_list = false;    ///< see Profile
  Profile announced;               ///< to the mesh
  core::BusyChannels busy;
  std::uint64_t forks = 0;
  std::vector<std::string> impairments;  ///< see Impaired
  bool was_ready = false;
  MonotonicMs started_ms = 0;
  MonotonicMs tick_ms = 0;
  MonotonicMs heartbeat_ms = 0;
};

}  // namespace inkmesh
