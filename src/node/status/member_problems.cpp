#include "node/status/member_problems.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/cluster_config.h"
#include "base/text.h"
#include "inkmesh/problem_codes.h"

namespace inkmesh::node {
namespace {

bool was_given_up(const CoreStatus& core, const NodeId& node) {
  return std::any_of(core.given_up.begin(), core.given_up.end(),
                     [&node](const GivenUpNode& one) { return one.node == node; });
}

/// The core remembers a refusal for some seconds, also if the node has been added again meanwhile.
bool is_still_removed(const CoreStatus& core, const RefusedProcess& process) {
  return process.reason == RefusedProcess::Reason::removed &&
         std::none_of(core.peers.begin(), core.peers.end(),
                      [&process](const PeerStatus& peer) { return peer.id == process.node; });
}

/// Nothing: the change waits for nothing that needs a decision of the operator.
std::optional<Problem> stalled_change(const CoreStatus& core) {
  const ListChangeStatus& change = core.list_change;
  const auto is_awaited = [&change](const NodeId& node) {
    return std::count(change.waits_for.begin(), change.waits_for.end(), node) != 0;
  };
  std::string command = "inkmesh give-up URL";
  for (const NodeId& node : change.missing)
    command += ' ' + node;
  const std::string way_out = " If their disks are lost, run: " + command;
  if (!change.skipped.empty()) {
    return Problem{
        ProblemCode::list_change_skipped,
        "The change of the node list cannot continue, because these nodes have started without the old list, and "
        "cannot take strokes from the removed nodes: " +
            joined(change.skipped) +
            ". Put the old cluster file back on all servers, reload, and wait until there is no problem. Then change "
            "the file again." +
            (change.missing.empty() ? "" : " Removed nodes that are down: " + joined(change.missing) + "." + way_out)};
  }
  if (std::none_of(change.missing.begin(), change.missing.end(), is_awaited)) return std::nullopt;
  return Problem{ProblemCode::list_change_stalled,
                 "The change of the node list waits for removed nodes that are down: " + joined(change.missing) +
                     ". They may have the only copies of strokes. They must run with the new cluster file." + way_out};
}

/// Nothing: the list does not change.
std::optional<Problem> list_change_problem(const ClusterConfig& config, const CoreStatus& core) {
  if (auto stalled = stalled_change(core)) return stalled;
  using Stage = ListChangeStatus::Stage;
  const ListChangeStatus& change = core.list_change;
  const std::string& self = core.self;
  const std::string others = joined(change.waits_for);
  const std::string keep =
      change.leaves ? " Keep " + self + " running. If it was added to the cluster file again, reload it." : "";
  switch (change.stage) {
    case Stage::waiting:
      return Problem{
          ProblemCode::list_change_waiting,
          "The node list changes once " + others +
              " can take part. Until then the old list is in force. "
              "Put the cluster file on each server and reload its node, also on servers that it removes. New nodes "
              "must run. "
              "If a node is permanently lost, remove its entry in the same file." +
              (change.leaves ? " If the file also adds nodes, put " + self + " back, and remove it in a second change."
                             : "")};
    case Stage::moving:
      return Problem{ProblemCode::list_change_moving,
                     "The node list changes: " + self + " has handed off " + std::to_string(change.percent) +
                         " % of its drawings to their new homes" +
                         (others.empty() ? "." : ", and is sending to " + others + ".") + keep};
    case Stage::moved:
      return Problem{ProblemCode::list_change_moving,
                     "The node list changes: " + self + " has handed off all drawings to their new homes" +
                         (others.empty() ? "." : ", and waits for " + others + ".") + keep};
    case Stage::joining:
      return Problem{ProblemCode::joining,
                     self + " joins the cluster. It accepts clients once the other nodes have given it its drawings."};
    case Stage::left:
      if (find_node(config.nodes, self) != nullptr)
        return Problem{ProblemCode::left,
                       self + " has left the cluster, and is in the cluster file again. Restart it."};
      return Problem{
          ProblemCode::left,
          self +
              " has handed off its drawings and left the cluster. Its server may be switched off. Run inkmesh retire "
              "there first, which erases its store."};
    case Stage::dropped:
      return Problem{
          ProblemCode::dropped,
          "The other nodes continue without " + self +
              ", which was away and has not handed off its drawings. Run inkmesh retire on its server, which gives the "
              "cluster any strokes that it lacks."};
    case Stage::none:
      break;
  }
  return std::nullopt;
}

/// The lists differ although no listed peer has another one.
void add_stranger(const CoreStatus& core, std::vector<Problem>& out) {
  const auto differs = [](const PeerStatus& peer) {
    return (peer.state == "up" || peer.state == "suspect") && !peer.same_list;
  };
  const bool is_changing = core.list_change.stage != ListChangeStatus::Stage::none;
  if (!core.lists_differ || is_changing || std::any_of(core.peers.begin(), core.peers.end(), differs)) return;
  out.push_back(
      {ProblemCode::unlisted_node,
       "A node that is not in the cluster file connects to " + core.self +
           ", whose log names it. Until this ends, no history is reported as complete. Ask that node with inkmesh "
           "status before you stop it: it may have the only copies of strokes."});
}

/// A removal notice holds until its sender takes it back, or is no longer on the node list in force.
std::vector<Problem> removal_problems(const ClusterConfig& config, const CoreStatus& core) {
  const auto is_listed = [&config](const NodeId& node) { return find_node(config.nodes, node) != nullptr; };
  const std::string removal =
      core.self + " was removed from the cluster and accepts no clients: it is not in the cluster file of " +
      joined(core.removed_by) + ". ";
  std::optional<Problem> change = list_change_problem(config, core);
  if (change && is_listed(core.self) && std::none_of(core.removed_by.begin(), core.removed_by.end(), is_listed)) {
    return {{ProblemCode::removed, removal + "Its own file no longer lists " + joined(core.removed_by) +
                                       ", so this ends when the node list has changed."},
            std::move(*change)};
  }
  return {{ProblemCode::removed,
           removal + "Run inkmesh retire on its server, which gives the cluster any strokes that it lacks. To use the "
                     "node again, add it to the cluster file on all servers instead, and reload."}};
}

}  // namespace

std::vector<Problem> member_problems(const ClusterConfig& config, const CoreStatus& core) {
  if (!core.removed_by.empty() && core.list_change.stage != ListChangeStatus::Stage::left)
    return removal_problems(config, core);
  std::vector<Problem> out;
  if (auto change = list_change_problem(config, core)) out.push_back(std::move(*change));
  if (core.list_change.has_left()) return out;
  for (const RefusedProcess& process : core.refused) {
    if (process.reason != RefusedProcess::Reason::removed) {
      out.push_back({ProblemCode::process_refused, process.text, process.node});
    } else if (is_still_removed(core, process) && was_given_up(core, process.node)) {
      out.push_back(
          {ProblemCode::given_up_node_running,
           process.node +
               " was given up and is running again. It accepts no clients, and may have acknowledged strokes that the "
               "cluster lacks. To get them back, run inkmesh retire on its server.",
           process.node});
    }
  }
  // A store of another cluster makes the lists differ, too.
  const auto is_foreign = [](const RefusedProcess& one) { return one.reason == RefusedProcess::Reason::other_cluster; };
  if (std::none_of(core.refused.begin(), core.refused.end(), is_foreign)) add_stranger(core, out);
  return out;
}

std::vector<Problem> member_notes(const Snapshot& now) {
  std::vector<Problem> out;
  for (const RefusedProcess& process : now.core.refused) {
    if (is_still_removed(now.core, process) && !was_given_up(now.core, process.node))
      out.push_back({ProblemCode::removed_node_running, process.text, process.node});
  }
  std::vector<NodeId> lost;
  unsigned percent = 0;
  for (const GivenUpNode& node : now.core.given_up) {
    if (now.time_us >= node.since_us + kLostShownUs) continue;
    lost.push_back(node.node);
    percent = std::max(percent, node.drawings_percent);
  }
  if (lost.empty()) return out;
  out.push_back(
      {ProblemCode::nodes_given_up,
       "Strokes may be missing, because these nodes were given up: " + joined(lost) + "." +
           (percent == 0 ? "" : " About " + std::to_string(percent) + " % of the drawings had no other home.") +
           " If a disk turns up, run inkmesh retire on its server."});
  return out;
}

bool is_refused(const CoreStatus& core, const NodeId& peer) {
  return std::any_of(core.refused.begin(), core.refused.end(), [&peer](const RefusedProcess& process) {
    return process.node == peer && process.reason != RefusedProcess::Reason::wrong_address &&
           process.reason != RefusedProcess::Reason::removed;
  });
}

}  // namespace inkmesh::node
