// One simulated node: the shipped core with a simulated disk, connections and clocks. It takes turns as the node's loop
// does.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ack_watch.h"
#include "agenda.h"
#include "checker.h"
#include "disk.h"
#include "inkmesh/core.h"
#include "network.h"
#include "options.h"
#include "orphan_watch.h"
#include "random.h"
#include "server.h"
#include "services/surveys/surveys.h"
#include "sim_documents.h"
#include "support/memory_store.h"
#include "trace.h"

namespace inkmesh::sim {

/// Observes the turns of nodes.
class TurnObserver {
 public:
  virtual ~TurnObserver() = default;
  /// Called before the core gets the events of a turn.
  virtual void turn_begins(NodeIndex node, const std::vector<Event>& events) = 0;
  /// Called before the effects of the turn are applied.
  virtual void turn_ended(NodeIndex node, const Effects& effects) = 0;
};

class SimNode {
 public:
  /// The objects that all nodes share.
  struct Wiring {
    Agenda& agenda;
    Trace& trace;
    Checker& checker;
    Network& network;
    const Options& options;
    const std::vector<NodeId>& ids;
    AckWatch& ack_watch;
  };
  SimNode(const Wiring& wiring, NodeIndex index, Random random);

  const NodeId& id() const {
    return wiring_.ids[index_];
  }
  bool up() const {
    return core_ != nullptr;
  }
  /// The number of starts so far.
  unsigned starts() const {
    return starts_;
  }
  /// The last start.
  SimUs started_at() const {
    return started_at_;
  }
  Origin origin() const {
    return make_origin(id(), epoch_);
  }
  /// Only while up.
  const Core& core() const {
    return *core_;
  }
  /// What its process says of itself to others; nothing while it is down or paused.
  std::optional<Hello> hello() const;
  store::MemoryStore& store() {
    return store_;
  }
  const store::MemoryStore& store() const {
    return store_;
  }
  /// Only while up.
  Server& server() {
    return server_;
  }
  const Server& server() const {
    return server_;
  }
  /// Only while up, and with people in the options.
  SimDocuments& documents() {
    return *documents_;
  }
  /// The number of open documents. Each is a connection of the core.
  std::uint64_t documents_open() const {
    return documents_ == nullptr ? 0 : documents_->stats().open;
  }

  // ---- requests without an answer -----------------------------------------------------------------------------------

  /// The number of publishes that the core has not answered.
  std::size_t publishing() const {
    return publishing_.size();
  }
  /// Bytes of strokes that the store has not committed.
  std::uint64_t storing_bytes() const {
    return storing_bytes_;
  }
  /// Of one turn. Publishes that have waited for the store come on top of the turn's events.
  std::size_t append_strokes_max() const {
    return append_strokes_max_;
  }
  /// The channels of reads that the store has not answered.
  const std::map<Ticket, Channel>& reading() const {
    return reading_;
  }

  // ---- the cluster file, which counts from the next start or reload on ------------------------------------------------

  /// The default is all nodes.
  void set_list(std::vector<NodeId> list) {
    list_ = std::move(list);
  }
  /// The default is that of the options.
  void set_copies(unsigned replicas, unsigned ack) {
    copies_ = {replicas, ack};
  }
  /// False: the node's cluster file lacks the machines and zones of the options.
  void set_has_places(bool has_places) {
    has_places_ = has_places;
  }
  /// The node announces only these, as an earlier release would.
  void set_capabilities(std::uint64_t capabilities) {
    capabilities_ = capabilities;
  }
  /// The key that the file gives for a node. If that is this node, it also has the private key.
  void set_key(const NodeId& node, std::string key) {
    file_keys_[node] = std::move(key);
  }
  /// See CoreSettings.
  void set_address(std::string address) {
    address_ = std::move(address);
  }
  void set_addresses(std::uint64_t hash) {
    addresses_ = hash;
  }
  NodeList file() const {
    return file_with(list_.empty() ? wiring_.ids : list_);
  }
  NodeList file_with(std::vector<NodeId> nodes) const;
  /// Gives the process that file. Does nothing while the node is down.
  void reload(const NodeList& file);
  /// The next process gets that file, which lacks this node. Does nothing while the node is down.
  void crash_with(const NodeList& file);

  /// An absent node is not installed: start() does nothing.
  void set_absent(bool absent) {
    absent_ = absent;
  }

  /// Starts a process on the node's disk. Does nothing when the node is up or absent.
  void start();
  /// Ends the process. `machine`: its machine fails as well, which other nodes notice later.
  void crash(bool machine);

  /// The observer must outlive the node.
  void set_observer(TurnObserver& observer) {
    observer_ = &observer;
  }
  /// Takes the core out to measure its memory. The simulation cannot continue afterwards.
  std::unique_ptr<Core> take_core() {
    ++starts_;
    return std::move(core_);
  }

  /// Queues an event for the next turn. Drops it when the node is down.
  void feed(Event&& event);

  using SurveySink = std::function<void(const surveys::Result&)>;
  /// A back end's request. The sink is not called if the node is down or busy, or crashes first.
  void survey(surveys::Request request, SurveySink sink);

  // ---- health -----------------------------------------------------------------------------------------------------

  /// True when one process has run without trouble since then (see AckWatch).
  bool healthy_since(SimUs since) const;
  /// Something is wrong with the node now.
  void note_trouble() {
    trouble_at_ = wiring_.agenda.now();
  }
  /// True when both nodes are up with the same list in force.
  bool same_list(const SimNode& other) const {
    return up() && other.up() && core_->hello().list_hash == other.core_->hello().list_hash;
  }
  /// Only while up.
  const NodeList& in_force() const {
    return core_->list_in_force();
  }
  /// As it is on the disk.
  NodeState state() {
    return load_state(store_.meta());
  }
  /// Only while down.
  void edit_state(const std::function<void(NodeState&)>& edit);
  /// Only while down. The store has no node list, like a backup of an earlier release.
  void forget_list() {
    edit_state([](NodeState& state) { state.list.reset(); });
  }
  /// What the process makes of that node's key.
  KeyView view_of(const SimNode& other) const;
  /// The file that the process has read last.
  const NodeList& given() const {
    return given_;
  }

  // ---- faults -----------------------------------------------------------------------------------------------------

  /// Takes no turns until then.
  void pause(SimUs until) {
    paused_until_ = std::max(paused_until_, until);
    trouble_at_ = std::max(trouble_at_, paused_until_);
  }
  /// Crashes between two effects, after that many.
  void crash_after_effects(std::uint64_t effects) {
    effects_until_crash_ = effects;
  }
  /// Crashes at the next commit: it is on disk, but the core does not learn of it.
  void crash_at_commit() {
    crash_at_commit_ = true;
  }
  /// Cancels crash_after_effects() and crash_at_commit().
  void cancel_crash() {
    effects_until_crash_ = std::numeric_limits<std::uint64_t>::max();
    crash_at_commit_ = false;
  }
  void set_clock_offset(std::int64_t ms) {
    clock_offset_us_ = ms * 1000;
    note_trouble();
  }
  /// Call after the store was resized.
  void check_fill();
  /// Only while up. The disk begins no commit for so long.
  void stall_disk(SimUs duration) {
    disk_->stall(duration);
  }
  /// Only while up. A new process has a healthy disk.
  Disk& disk() {
    return *disk_;
  }

  /// Called after each crash.
  std::function<void()> on_crash;

 private:
  Now now() const;
  /// Decides as a node does. Nothing: it refuses to start.
  std::optional<NodeState> plan();
  /// Those of `given_`. The mesh learns their keys.
  std::vector<NodeSettings> read_entries();
  void open_documents();
  void schedule_turn();
  void schedule_tick();
  void take_turn();
  void advance_surveys();
  void look_up(const surveys::Lookup& lookup);
  void note_health(const Event& event, SimUs fed_at);
  void note_answer(const Event& event);
  /// Returns false when an invariant of the core is broken.
  bool step_all(std::vector<Event>&& events, const Now& moment, Effects& effects);
  void check_bounds();
  void step(Event&& event);
  void apply(Effects& effects);
  void apply(Effect& effect);
  void note(const Effect& effect);
  void mix(const Effect& effect);
  bool knows_every_quorum();
  void check(const Effect& effect);
  void record(const Channel& channel, const std::string& text);
  void stored(const Append& append);

  const Wiring wiring_;
  const NodeIndex index_;
  Random random_;
  std::vector<NodeId> list_;
  std::pair<unsigned, unsigned> copies_;  ///< replicas and ack
  bool has_places_ = true;
  std::uint64_t capabilities_ = kCapabilities;
  std::map<NodeId, std::string> file_keys_;    ///< those that differ from the default
  std::map<NodeId, std::string> known_keys_;   ///< of all nodes that the process has read about
  std::set<NodeId> contacts_;                  ///< see SetPeers
  std::map<std::string, NodeId> former_keys_;  ///< see SetPeers
  std::uint64_t addresses_ = 0;
  std::string address_ = "first";
  bool absent_ = false;
  TurnObserver* observer_ = nullptr;
  store::MemoryStore store_;
  Server server_;
  std::unique_ptr<Core> core_;
  std::unique_ptr<Disk> disk_;
  std::unique_ptr<SimDocuments> documents_;  ///< null: there are no people
  std::unique_ptr<surveys::Surveys> surveys_;
  std::map<ConnId, SurveySink> survey_sinks_;
  ConnId last_survey_ = 0;
  std::uint64_t turns_ = 0;
  /// Scheduled actions compare it, so that those of an ended process do nothing.
  unsigned starts_ = 0;
  Epoch epoch_;
  NodeList given_;
  SimUs started_at_ = 0;
  SimUs trouble_at_ = 0;
  bool store_high_ = false;  ///< the store is nearly full, as the core knows
  std::vector<Event> inbox_;
  std::vector<SimUs> fed_at_;  ///< beside inbox_
  bool turn_set_ = false;
  SimUs tick_at_ = 0;
  SimUs paused_until_ = 0;
  std::int64_t clock_offset_us_ = 0;
  MonotonicMs monotonic_base_ms_ = 0;
  std::uint64_t effects_until_crash_ = std::numeric_limits<std::uint64_t>::max();
  bool crash_at_commit_ = false;

  struct Opening {
    SimUs at = 0;
    bool whole = false;  ///< from the start of the log or a cursor
  };
  std::map<std::pair<ConnId, Channel>, Opening> openings_;
  /// Until its `subscribed`, a `live` belongs to the connection's previous subscription.
  std::map<std::pair<ConnId, RequestId>, Opening> subscribing_;
  OrphanWatch orphan_watch_{wiring_.checker, store_};
  std::map<std::pair<ConnId, RequestId>, std::pair<ClientName, Op>> publishing_;
  std::map<Ticket, std::uint64_t> storing_;
  std::uint64_t storing_bytes_ = 0;
  std::size_t append_strokes_max_ = 0;
  std::map<Ticket, Channel> reading_;
  SimUs bounds_at_ = 0;  ///< time of the next check
};

}  // namespace inkmesh::sim
