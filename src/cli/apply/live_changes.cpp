#include "cli/apply/live_changes.h"

#include <algorithm>
#include <optional>
#include <set>

#include "base/cluster_config.h"
#include "base/size_text.h"
#include "base/text.h"
#include "cli/admin/restart_rule.h"
#include "cli/common/usage_error.h"
#include "config/config_values.h"
#include "config/reload.h"

namespace inkmesh::cli::setup {
namespace {

constexpr const char* kWithDowntime =
    "run systemctl stop 'inkmesh@*' on every server, and then repeat this command. Nobody can draw meanwhile";

[[noreturn]] void refuse_change(const std::string& why) {
  throw UsageError("nothing was changed, because " + why);
}

bool is_cut_off_by(const NodeSettings& before, const NodeSettings& after) {
  const auto ports = [](const NodeSettings& node) {
    return std::vector<int>{node.client.listen.port, node.gossip.listen.port, node.mesh.listen.port,
                            node.admin ? node.admin->port : 0};
  };
  const auto addresses = [](const NodeSettings& node) {
    return format_address(node.gossip.advertise) + " " + format_address(node.mesh.advertise);
  };
  // Where the balancer connects.
  const auto entrance = [](const NodeSettings& node) {
    return config::is_wildcard(node.client.listen) ? node.mesh.advertise.host : node.client.listen.host;
  };
  const bool keeps_key = before.keys.empty() || after.keys.empty() ||
                         std::find_first_of(before.keys.begin(), before.keys.end(), after.keys.begin(),
                                            after.keys.end()) != before.keys.end();
  return ports(before) != ports(after) || addresses(before) != addresses(after) || !keeps_key ||
         entrance(before) != entrance(after);
}

class LiveChange {
 public:
  LiveChange(ApplyPlan& plan, const WantedState& wanted, const FactsByHost& facts, const ClusterConfig& cluster)
      : plan_(plan), wanted_(wanted), facts_(facts), cluster_(cluster) {
    for (const auto& [host, machine] : facts) {
      if (machine.installed() == nullptr) continue;
      members_.merge(peers_of(machine));
      for (const NodeSettings& node : machine.installed()->nodes)
        members_.insert(node.id);
    }
    std::copy_if(members_.begin(), members_.end(), std::back_inserter(leaving_),
                 [&cluster](const NodeId& node) { return find_node(cluster.nodes, node) == nullptr; });
  }

  void run(const std::string& balancer_file) {
    for (const NodeAt& place : plan_.installs) {
      const MachineFacts& machine = facts_.at(place.host);
      if (machine.installed() != nullptr) require_store_stays(place, machine);
      if (machine.installed() == nullptr || find_node(cluster_.nodes, place.node) == nullptr) continue;
      require_same_encryption(place, machine);
      if (machine.running.count(place.node) == 0) continue;
      require_entrance(place.node, *machine.installed(), balancer_file);
      if (const NodeStatus* const status = machine.status_of(place.node)) require_room(*status, *machine.installed());
      const NodeSettings* const before = find_node(machine.installed()->nodes, place.node);
      if (before != nullptr && is_cut_off_by(*before, node_settings(cluster_, place.node)))
        plan_.pauses.push_back(place);
    }
    require_handoff();
    require_one_machine_down();
    // Paused and stopped nodes start once all other members have the file, and new nodes after that.
    const auto is_member = [this](const NodeAt& place) { return facts_.at(place.host).keys.count(place.node) != 0; };
    std::stable_partition(plan_.installs.begin(),
                          std::find_if_not(plan_.installs.begin(), plan_.installs.end(), is_member),
                          [this](const NodeAt& place) { return keeps_running(place); });
  }

 private:
  bool keeps_running(const NodeAt& place) const {
    return facts_.at(place.host).running.count(place.node) != 0 &&
           std::none_of(plan_.pauses.begin(), plan_.pauses.end(),
                        [&](const NodeAt& one) { return one.host == place.host; });
  }

  /// It runs, and is not known to be cut off from all its peers already.
  bool is_linked(const NodeAt& place) const {
    const MachineFacts& machine = facts_.at(place.host);
    const NodeStatus* const status = machine.status_of(place.node);
    if (status == nullptr || status->raw("peers").empty()) return machine.running.count(place.node) != 0;
    const std::vector<JsonObject> peers = status->objects("peers");
    return std::any_of(peers.begin(), peers.end(), [](const JsonObject& peer) { return peer.text("state") == "up"; });
  }

  /// A node would start empty at a new `storage.path`, and all nodes would do so.
  void require_store_stays(const NodeAt& place, const MachineFacts& machine) const {
    const std::string before = store_path(*machine.installed(), place.node);
    const std::string after = store_path(cluster_, place.node);
    if (machine.stores.count(before) == 0 || machine.stores.count(after) != 0) return;
    refuse_change("storage.path would leave the store " + before +
                  " behind. See 'Move a store to another disk' in docs/operating/cluster_changes.md");
  }

  void require_same_encryption(const NodeAt& place, const MachineFacts& machine) const {
    if (is_encrypted(*machine.installed()) == is_encrypted(cluster_)) return;
    if (!leaving_.empty()) {
      refuse_change(joined(leaving_) + " cannot hand off strokes while keys between nodes are turned on or off. " +
                    "Apply the removal first, and then the keys");
    }
    if (!is_linked(place)) return;
    refuse_change(
        std::string("nodes with and without keys cannot talk to each other, so acknowledgements would stop. ") +
        "To turn keys on or off, " + kWithDowntime);
  }

  void require_entrance(const NodeId& node, const ClusterConfig& installed, const std::string& balancer_file) const {
    if (cluster_.trusted_proxies.empty() && !installed.trusted_proxies.empty()) {
      refuse_change("without trusted_proxies, the firewalls would admit no balancer. List the new balancer first, " +
                    std::string("and remove the old one when nobody uses it"));
    }
    const NodeSettings* const listed = find_node(installed.nodes, node);
    if (listed == nullptr || wanted_.balancers.empty()) return;
    const auto before = config::split_url(listed->client_url);
    const auto after = config::split_url(node_settings(cluster_, node).client_url);
    if (!before || !after || before->address.host == after->address.host) return;
    for (const std::string& name : {after->address.host, before->address.host}) {
      if (balancer_file.find("/" + name + ".pem") != std::string::npos) continue;
      refuse_change(
          "the cluster's name changes, and haproxy.cfg has no certificate for " + name +
          ", so people could not connect there. Put the new name's certificate on the balancer as /etc/haproxy/" +
          after->address.host + ".pem, add it to the bind line with a second crt, and repeat this command. " +
          "Keep the old name's crt as long as its links are in use");
    }
  }

  void require_room(const NodeStatus& status, const ClusterConfig& installed) const {
    const auto require = [&status](const char* key, std::uint64_t before, std::uint64_t after,
                                   std::optional<std::uint64_t> used, const std::string& used_text) {
      // Nodes warn at 80 %.
      if (!used || after == 0 || after == before || (before != 0 && after > before) || *used <= after / 5 * 4) return;
      refuse_change(std::string(key) + " would leave no room at " + status.id() + ", which uses " + used_text +
                    " now. Set it at least a quarter higher than that");
    };
    const auto mebibytes = [](std::optional<std::uint64_t> bytes) {
      return std::to_string(bytes.value_or(0) / kMiB + 1) + "MiB";
    };
    const auto stored = status.object("store").number("file_bytes");
    const auto memory = status.number("memory_bytes");
    const auto connections = status.number("connections");
    require("storage.map_size", installed.storage.map_size_bytes, cluster_.storage.map_size_bytes, stored,
            mebibytes(stored));
    require("limits.memory", installed.limits.memory_bytes, cluster_.limits.memory_bytes, memory, mebibytes(memory));
    require("limits.connections", installed.limits.connections, cluster_.limits.connections, connections,
            std::to_string(connections.value_or(0)));
  }

  /// A member with an empty disk knows only its file's list, so it takes no strokes from the nodes that this file lacks.
  void require_handoff() const {
    const auto has_store = [](const auto& machine) { return !machine.second.stores.empty(); };
    if (leaving_.empty() || std::none_of(facts_.begin(), facts_.end(), has_store)) return;
    for (const NodeAt& place : wanted_.listed) {
      if (members_.count(place.node) == 0 || facts_.count(place.host) == 0 || is_joining(place)) continue;
      if (facts_.at(place.host).stores.count(store_path(cluster_, place.node)) != 0) continue;
      refuse_change(place.node + " would start with an empty disk and a cluster file without " + joined(leaving_) +
                    ", and that removal could not finish. First apply a file that still has " + joined(leaving_) +
                    ", even if that is dead, and then apply the removal");
    }
    for (const NodeId& node : leaving_) {
      const auto is_it = [&node](const NodeAt& place) { return place.node == node; };
      if (std::any_of(wanted_.removed.begin(), wanted_.removed.end(), is_it) || !is_up(node)) continue;
      refuse_change(node +
                    " runs, but this folder does not know its server, so it could not hand off its strokes. Put its " +
                    "entry back, run inkmesh init, and then remove the entry");
    }
  }

  /// It is new, although an interrupted run has told members of it: none of them has ever heard from it.
  bool is_joining(const NodeAt& place) const {
    const auto is_it = [&place](const NodeAt& other) { return other.node == place.node; };
    return wanted_.joining.count(place.node) != 0 &&
           std::none_of(wanted_.former.begin(), wanted_.former.end(), is_it) &&
           !is_seen(place.node, [](const JsonObject& peer) { return !peer.text("epoch").empty(); });
  }

  bool is_up(const NodeId& node) const {
    return is_seen(node, [](const JsonObject& peer) { return peer.text("state") == "up"; });
  }

  /// Some node's entry for this peer passes the test.
  bool is_seen(const NodeId& node, bool (*test)(const JsonObject& peer)) const {
    for (const auto& [host, machine] : facts_) {
      for (const auto& [id, status] : machine.statuses) {
        for (const JsonObject& peer : status.objects("peers")) {
          if (peer.text("id") == node && test(peer)) return true;
        }
      }
    }
    return false;
  }

  void require_one_machine_down() const {
    std::set<std::string> hosts;
    std::vector<NodeId> paused;
    for (const NodeAt& place : plan_.pauses) {
      if (!is_linked(place)) continue;
      hosts.insert(place.host);
      paused.push_back(place.node);
    }
    if (hosts.size() > 1) {
      refuse_change(
          "the ports, addresses or keys of " + joined(paused) + " change. Those nodes would be cut off at " +
          "the same time, and nobody could draw. Change one server's entries, apply that, and continue with " +
          "the next server. Or " + kWithDowntime);
    }
    if (hosts.empty()) return;
    for (const NodeAt& place : wanted_.listed) {
      if (members_.count(place.node) == 0 || hosts.count(place.host) != 0) continue;
      const auto machine = facts_.find(place.host);
      if (machine != facts_.end() && machine->second.running.count(place.node) != 0) continue;
      refuse_change(joined(paused) + " must stop for new ports, addresses or keys, while " + place.node +
                    " does not run. Undo that edit until " + place.node +
                    " runs again, or is removed. If it is urgent, " + "stop " + joined(paused) +
                    " yourself, which may pause acknowledgements, and repeat this command");
    }
  }

  ApplyPlan& plan_;
  const WantedState& wanted_;
  const FactsByHost& facts_;
  const ClusterConfig& cluster_;
  std::set<NodeId> members_;     ///< of the lists that the machines have
  std::vector<NodeId> leaving_;  ///< those of them that the folder lacks
};

}  // namespace

void plan_live_change(ApplyPlan& plan, const WantedState& wanted, const FactsByHost& facts,
                      const ClusterConfig& cluster, const std::string& balancer_file) {
  LiveChange(plan, wanted, facts, cluster).run(balancer_file);
}

std::vector<std::string> restart_reasons(const MachineFacts& machine, const NodeId& node,
                                         const ClusterConfig& cluster) {
  if (machine.installed() == nullptr || machine.running.count(node) == 0) return {};
  ClusterConfig written = cluster;
  if (!written.storage.relative_path.empty()) written.storage.path = written.storage.relative_path;
  const std::vector<std::string> of_change = node::compare(*machine.installed(), written, node).needs_restart;
  std::set<std::string> reasons(of_change.begin(), of_change.end());
  if (machine.outdated.count(node) != 0) reasons.insert(kProgramReason);
  if (const NodeStatus* const status = machine.status_of(node)) {
    for (std::string& pending : reasons_to_restart(*status))
      reasons.insert(std::move(pending));
  }
  return {reasons.begin(), reasons.end()};
}

}  // namespace inkmesh::cli::setup
