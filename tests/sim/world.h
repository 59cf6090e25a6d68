// A simulated cluster in virtual time: nodes, the network between them, clients and the checker.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "ack_watch.h"
#include "agenda.h"
#include "checker.h"
#include "network.h"
#include "options.h"
#include "person.h"
#include "random.h"
#include "sim_client.h"
#include "sim_node.h"
#include "trace.h"

namespace inkmesh::sim {

class World {
 public:
  /// Starts with all nodes down and without clients. `record`: the trace keeps readable lines.
  explicit World(const Options& options, bool record = false);
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  const Options& options() const {
    return options_;
  }
  Agenda& agenda() {
    return agenda_;
  }
  Random& random() {
    return random_;
  }
  Network& network() {
    return network_;
  }
  Checker& checker() {
    return checker_;
  }
  const Checker& checker() const {
    return checker_;
  }
  const AckWatch& ack_watch() const {
    return ack_watch_;
  }
  Trace& trace() {
    return trace_;
  }
  SimUs now() const {
    return agenda_.now();
  }

  /// Starts all nodes that are down.
  void start();
  std::size_t size() const {
    return nodes_.size();
  }
  SimNode& node(NodeIndex index) {
    return *nodes_[index];
  }
  const SimNode& node(NodeIndex index) const {
    return *nodes_[index];
  }
  NodeIndex index_of(const NodeId& id) const;
  /// The channel's homes, in rendezvous order. At least one node must be up.
  std::vector<NodeIndex> homes(const Channel& channel) const;

  /// Adds a client and connects it to that node.
  SimClient& client(const ClientName& name, NodeIndex node);
  const std::vector<std::unique_ptr<SimClient>>& clients() const {
    return clients_;
  }

  /// Adds a person, who opens the drawing's document at that node.
  Person& person(const Channel& drawing, NodeIndex node);
  const std::vector<std::unique_ptr<Person>>& people() const {
    return people_;
  }

  /// Runs until then, or until a promise is broken.
  void run_until(SimUs when);
  void run_for(SimUs duration) {
    run_until(now() + duration);
  }
  /// Runs until `done` returns true; it is called after each action. Returns false when `at_most` has passed or a
  /// promise is broken.
  bool run_until_true(const std::function<bool()>& done, SimUs at_most);
  bool failed() const {
    return checker_.first_violation().has_value();
  }

  /// Replaces the disk of a node that is down by an empty one.
  void lose_disk(NodeIndex node);
  /// Ends the node for good. Its disk is lost.
  void switch_off(NodeIndex node);
  /// Replaces a lost disk by a backup. The node then starts with --restored.
  void restore(NodeIndex node, const store::MemoryStore::Backup& backup);
  /// Sets the disk of a node that is down back to a snapshot. Nobody tells the node.
  void set_back(NodeIndex node, const store::MemoryStore::Backup& snapshot);
  /// Damages a stroke on all disks: the drawing loses it, and nothing else. Does nothing if any node has something else than an
  /// ordinary stroke there, because the loss of a removal has further effects.
  bool damage_everywhere(const Channel& channel, const Origin& origin, Seq seq);
  /// Adds a client at each node that opens all channels, and people who open all documents: they load what is there now.
  void add_newcomers();
  /// Adds a line on the whole cluster to the trace.
  void note(const std::string& text);

  /// The first reason why the cluster has not converged.
  struct Difference {
    Channel channel;   ///< empty: concerns no channel in particular
    std::string text;  ///< empty: the cluster has converged
    bool empty() const {
      return text.empty();
    }
  };
  /// The cluster has converged when each node has its file in force; every client is connected, has an ack for each publish, and is live and complete on
  /// its channels; every home and every interested node stores each stroke that is on any disk; and every subscriber
  /// has seen it. People at a document know the same letters, and all that were called saved. Ignores nodes that are down.
  Difference difference() const;
  /// Runs until the cluster has converged, which it checks at that interval. Returns what is missing after `at_most`.
  Difference converge(SimUs at_most, SimUs check_every);
  /// Final checks: contents of all disks, acknowledged strokes, equal pictures. Reports to the checker. Call after
  /// convergence.
  void check_end();
  /// Checks that the homes have deleted what was removed. Call after some quiet seconds.
  void check_compacted();
  /// Checks that each node can tell the drawings as they were written, with removed strokes and without what was removed for good.
  void check_history();
  /// Checks that no node still waits for anything. Call after some quiet seconds.
  void check_left_over();
  /// Checks the presence that each client knows from its request and later updates.
  void check_presence();

 private:
  /// For each channel the nodes with a subscriber.
  std::map<Channel, std::vector<bool>> interested() const;
  std::string disk_difference(const Channel& channel, const std::vector<bool>& interested) const;
  /// What is left of a channel that a client has deleted.
  std::string deletion_difference(const Channel& channel) const;
  Difference list_difference() const;
  Difference client_difference(const SimClient& client) const;
  Difference document_difference() const;
  void check_presence_of(const SimClient& client, const Channel& channel,
                         const SimClient::Subscription::PresentClients& present);
  void check_disks(const Channel& channel, const Checker::ChannelRecord& record);
  void check_acked(const Channel& channel, const Checker::ChannelRecord& record);
  /// What a node has answered when it was asked for a channel with removed strokes.
  struct Told {
    NodeIndex node = 0;
    Channel channel;
    std::map<std::pair<Origin, Seq>, StrokePtr> strokes;
    bool is_whole = false;     ///< all pages have come
    bool is_complete = false;  ///< the last page says that nothing is missing
    Cursor stored_before;      ///< on any disk, when the first page was asked for
  };
  void read_page(const std::shared_ptr<Told>& told, const StartAt& start);
  void check_told(const Told& told);
  /// A client's drawing: for each op the place of its stroke.
  using Place = std::tuple<TimeUs, Origin, Seq>;
  using Picture = std::map<std::pair<ClientName, Op>, Place>;
  static void add(const Stroke& stroke, Picture& picture);
  /// The ops of stored strokes of which a copy was removed.
  static std::set<std::pair<ClientName, Op>> removed_ops(const Checker::ChannelRecord& record, const Cursor& stored,
                                                         const RangeSet& removes);
  /// The ops of strokes that were damaged on all disks.
  static std::set<std::pair<ClientName, Op>> lost_ops(const Checker::ChannelRecord& record);
  void check_clashes(const Channel& channel, const Checker::ChannelRecord& record);
  void check_pictures(const Channel& channel, const Checker::ChannelRecord& record);

  const Options options_;
  Random random_;
  Agenda agenda_;
  Trace trace_;
  Checker checker_;
  std::vector<NodeId> ids_;
  Network network_;
  std::vector<std::unique_ptr<SimNode>> nodes_;
  AckWatch ack_watch_;
  std::vector<std::unique_ptr<SimClient>> clients_;
  std::vector<std::unique_ptr<Person>> people_;
};

}  // namespace inkmesh::sim
