#include "cli/apply/apply_plan.h"

#include <algorithm>
#include <stdexcept>

#include "base/cluster_config.h"
#include "cli/admin/restart_rule.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli::setup {
namespace {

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
    for (const NodeAt& other : plan_.stops) {
      if (other.host == plan_.stops[0].host) continue;
      throw UsageError(plan_.stops[0].node + " and " + other.node + " both move to other machines, which start " +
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
        if (is_known_at(member, place.node)) return is_at(*cluster, place);
        // After a removal that has not finished, only the running nodes still know it.
        return peers_of(facts_.at(member.host)).count(place.node) != 0;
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

ApplyPlan plan_changes(const WantedState& wanted, const FactsByHost& facts) {
  return Planner(wanted, facts).run();
}

bool uses_folder(const NodeStatus& status, const std::set<NodeId>& listed) {
  std::set<NodeId> in_use;
  for (const JsonObject& node : status.objects("nodes"))
    in_use.insert(node.text("id"));
  return in_use == listed && !status.flag("cluster_files_differ") &&
         status.object("list_change").text("stage") == "none" && status.text("reload_failure").empty();
}

std::vector<std::string> reasons_to_restart(const NodeStatus& status) {
  std::vector<std::string> reasons = awaiting_restart(status);
  const std::string stage = status.object("list_change").text("stage");
  if (stage == "left" || stage == "dropped" || !status.texts("removed_by").empty())
    reasons.emplace_back("its cancelled removal");
  return reasons;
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
