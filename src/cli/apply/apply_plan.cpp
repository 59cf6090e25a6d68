#include "cli/apply/apply_plan.h"

#include <algorithm>
#include <stdexcept>

#include "access/encoding.h"
#include "base/cluster_config.h"
#include "base/ip_network.h"
#include "base/text.h"
#include "cli/common/usage_error.h"
#include "cli/init/text_lines.h"
#include "config/config_yaml.h"

namespace inkmesh::cli::setup {
namespace {

std::optional<ClusterConfig> cluster_in(const std::string& base64) {
  std::string text;
  try {
    if (access::append_decoded(text, base64)) return config::parse_cluster(text, "cluster.yaml");
  } catch (const config::ConfigError&) {
    return std::nullopt;  // the installer names the mistake
  }
  return std::nullopt;
}

class Planner {
 public:
  Planner(const WantedState& wanted, const FactsByHost& facts) : wanted_(wanted), facts_(facts) {}

  ApplyPlan run() {
    plan_former_machines();
    plan_removed();
    plan_listed();
    for (const std::string& host : wanted_.balancers) {
      if (!answers(host) && plan_.is_first_set_up) refuse_silent("the balancer", host);
      (answers(host) ? plan_.balancers : plan_.left_out).push_back(host);
    }
    return plan_;
  }

 private:
  bool answers(const std::string& host) const {
    return facts_.count(host) != 0;
  }
  bool is_installed(const NodeAt& place) const {
    return answers(place.host) && facts_.at(place.host).keys.count(place.node) != 0;
  }
  bool is_known_at(const NodeAt& server, const NodeId& node) const {
    const std::optional<ClusterConfig>& cluster = facts_.at(server.host).cluster;
    return cluster && find_node(cluster->nodes, node) != nullptr;
  }

  [[noreturn]] static void refuse_silent(const std::string& who, const std::string& host) {
    throw std::runtime_error(who + " at " + host +
                             " does not answer, so nothing was changed. Check its address and sshd");
  }

  /// The node's address has changed, but not its machine.
  bool has_stayed(const NodeAt& former) const {
    return std::any_of(wanted_.listed.begin(), wanted_.listed.end(), [&](const NodeAt& listed) {
      if (listed.node != former.node || !is_installed(listed)) return false;
      const MachineFacts& present = facts_.at(listed.host);
      if (!answers(former.host)) return present.cluster && is_at(*present.cluster, former);
      return facts_.at(former.host).id == present.id && facts_.at(former.host).addresses == present.addresses;
    });
  }
  static bool is_at(const ClusterConfig& cluster, const NodeAt& place) {
    const NodeSettings* const node = find_node(cluster.nodes, place.node);
    return node != nullptr && node->mesh.advertise.host == place.host;
  }

  void plan_former_machines() {
    for (const NodeAt& former : wanted_.former) {
      if (has_stayed(former)) continue;
      if (!answers(former.host)) plan_.dead.push_back(former);
      if (is_installed(former)) plan_.stops.push_back(former);
    }
    if (plan_.stops.size() > 1) {
      throw UsageError(plan_.stops[0].node + " and " + plan_.stops[1].node +
                       " both move to other machines, which start " +
                       "empty. Replace one running server at a time, so that each stroke keeps a copy");
    }
    plan_.retires = plan_.stops;
  }

  void plan_removed() {
    for (const NodeAt& removed : wanted_.removed) {
      if (!answers(removed.host)) plan_.dead.push_back(removed);
      if (!is_installed(removed)) continue;
      for (const NodeAt& listed : wanted_.listed) {
        if (!is_known_at(removed, removed.node) || is_known_at(removed, listed.node)) continue;
        throw UsageError("one change cannot both add " + listed.node + " and remove " + removed.node +
                         ", which runs. Put " + "the entry of " + removed.node +
                         " back (its server's /etc/inkmesh/cluster.yaml has it), apply " + "that, and then remove it");
      }
      plan_.installs.push_back(removed);
      plan_.retires.push_back(removed);
    }
  }

  /// Members learn of a new node before it starts.
  void plan_listed() {
    std::vector<NodeAt> members;
    std::vector<NodeAt> fresh;
    for (const NodeAt& listed : wanted_.listed)
      (is_installed(listed) ? members : fresh).push_back(listed);
    plan_.is_first_set_up = members.empty() && plan_.retires.empty();
    plan_.installs.insert(plan_.installs.begin(), members.begin(), members.end());
    std::stable_partition(fresh.begin(), fresh.end(),
                          [this](const NodeAt& place) { return wanted_.joining.count(place.node) == 0; });
    for (const NodeAt& place : fresh) {
      if (answers(place.host)) {
        plan_.installs.push_back(place);
        continue;
      }
      const auto knows_place = [&](const NodeAt& member) {
        const std::optional<ClusterConfig>& cluster = facts_.at(member.host).cluster;
        return cluster && is_at(*cluster, place);
      };
      if (std::none_of(members.begin(), members.end(), knows_place)) refuse_silent(place.node, place.host);
      plan_.left_out.push_back(place.host);
      plan_.awaits_nodes = false;
    }
  }

  const WantedState& wanted_;
  const FactsByHost& facts_;
  ApplyPlan plan_;
};

}  // namespace

MachineFacts MachineFacts::parse(const std::string& output) {
  MachineFacts facts;
  const auto address = [](const std::string& text) {
    const std::optional<IpNetwork> network = parse_network(text);
    return network && network->bits == 128 ? format_network(*network) : std::string();
  };
  for (const std::string& line : split_lines(output)) {
    const std::vector<std::string> words = split_words(line);
    if (words.size() < 2) continue;
    if (words[0] == "machine") facts.id = words[1];
    if (words[0] == "address" && !address(words[1]).empty()) facts.addresses.insert(address(words[1]));
    if (words[0] == "source" && !address(words.back()).empty()) facts.sources[words[1]] = address(words.back());
    if (words[0] == "key") facts.keys.insert(words[1]);
    if (words[0] == "backups") facts.runs_backups = words[1] == "enabled";
    if (words[0] == "cluster") facts.cluster = cluster_in(words[1]);
  }
  return facts;
}

std::set<std::string> MachineFacts::other_sources(const std::string& host, const std::set<std::string>& targets) const {
  std::set<std::string> found;
  // Behind NAT, the others never see the machine's own addresses.
  if (is_behind_nat(host)) return found;
  for (const auto& [target, source] : sources) {
    if (source != host && addresses.count(target) == 0 && targets.count(target) != 0) found.insert(source);
  }
  return found;
}

ApplyPlan plan_changes(const WantedState& wanted, const FactsByHost& facts) {
  return Planner(wanted, facts).run();
}

bool is_in_step(const NodeStatus& status, const std::set<NodeId>& listed) {
  std::set<NodeId> in_use;
  for (const JsonObject& node : status.objects("nodes"))
    in_use.insert(node.text("id"));
  const std::vector<JsonObject> peers = status.objects("peers");
  const auto is_behind = [&listed](const JsonObject& peer) {
    return listed.count(peer.text("id")) != 0 && (peer.text("state") != "up" || !peer.flag("handed_over"));
  };
  return in_use == listed && status.flag("ready") && !status.flag("needs_resync") &&
         !status.flag("cluster_files_differ") && status.object("list_change").text("stage") == "none" &&
         status.text("reload_failure").empty() && std::none_of(peers.begin(), peers.end(), is_behind);
}

bool is_moving_strokes(const NodeStatus& status) {
  const std::vector<JsonObject> peers = status.objects("peers");
  const auto is_up = [](const JsonObject& peer) { return peer.text("state") == "up"; };
  const JsonObject change = status.object("list_change");
  return (change.text("stage") == "moving" && change.number("percent").value_or(0) < 100 &&
          change.texts("missing").empty()) ||
         (status.flag("needs_resync") && std::all_of(peers.begin(), peers.end(), is_up));
}

}  // namespace inkmesh::cli::setup
