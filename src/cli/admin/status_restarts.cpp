#include "cli/admin/status_restarts.h"

#include <algorithm>

#include "base/cluster_config.h"
#include "base/text.h"
#include "cli/admin/restart_rule.h"
#include "cli/common/cluster_folder.h"
#include "cli/common/service.h"
#include "model/fault_tolerance.h"
#include "node/process/version.h"

namespace inkmesh::cli {
namespace {

bool reports_program(const NodeStatus& status) {
  return !status.raw("program_replaced").empty();
}

/// `name`: "machines" or "zones".
core::Tolerance tolerance_named(const JsonObject& all, const char* name) {
  const JsonObject one = slice_object(all.raw(name)).value_or(JsonObject({}));
  return {one.number("count").value_or(0), one.number("may_be_down").value_or(0),
          one.number("may_be_lost").value_or(0)};
}

}  // namespace

RestartState restart_state_of(const NodeAnswer& node) {
  RestartState state{node.is_service_changing,
                     node.status ? awaiting_restart(*node.status) : std::vector<std::string>()};
  if (node.has_old_program) state.reasons.insert(state.reasons.begin(), kProgramReason);
  for (const std::string& code : node.status ? node.status->texts("reason_codes") : std::vector<std::string>()) {
    // A node with a new store starts for the first time.
    if (code == "draining" || (code == "starting" && !node.status->flag("needs_resync"))) state.is_in_progress = true;
  }
  return state;
}

void inspect_own_services(const ClusterConfig& cluster, std::vector<NodeAnswer>& nodes) {
  for (NodeAnswer& node : nodes) {
    if (find_node(cluster.nodes, node.id) == nullptr || !has_store_here(cluster, node.id)) continue;
    if (!node.status) {
      node.is_service_changing = Service(node.id).is_changing();
    } else if (!reports_program(*node.status)) {
      node.has_old_program = node::is_program_replaced(std::to_string(node.status->number("pid").value_or(0)));
    }
  }
}

std::vector<std::string> restart_notes(const std::vector<NodeAnswer>& nodes) {
  std::vector<std::string> restarting;
  std::vector<std::string> outdated;
  std::vector<std::string> untold;
  bool has_teller = false;
  for (const NodeAnswer& node : nodes) {
    const RestartState state = restart_state_of(node);
    const bool tells = node.status && reports_program(*node.status);
    has_teller = has_teller || tells;
    if (state.is_in_progress) {
      restarting.push_back(node.id);
    } else if (std::count(state.reasons.begin(), state.reasons.end(), kProgramReason) != 0) {
      outdated.push_back(node.id);
    } else if (node.status && !tells) {
      untold.push_back(node.id);
    }
  }
  std::vector<std::string> notes;
  if (!restarting.empty()) notes.push_back("A restart is in progress at " + joined(restarting) + ".");
  if (!outdated.empty()) {
    notes.push_back("A restart is pending at " + joined(outdated) +
                    ", because another program was installed. The package restarts the nodes in turn while all others "
                    "are up, and so does inkmesh apply.");
  }
  if (!untold.empty() && (has_teller || !outdated.empty())) {
    notes.push_back(
        "The upgrade has yet to reach " + joined(untold) +
        ". Release 1.0.0 does not report whether a newer program is installed, but inkmesh apply checks that.");
  }
  return notes;
}

std::optional<JsonObject> fault_tolerance_in(const std::vector<NodeAnswer>& nodes) {
  std::optional<JsonObject> best;
  for (const NodeAnswer& node : nodes) {
    auto own =
        node.status && !node.status->has_left() ? slice_object(node.status->raw("fault_tolerance")) : std::nullopt;
    if (own && (!best || own->number("machines_down") < best->number("machines_down"))) best = std::move(own);
  }
  return best;
}

std::string fault_tolerance_line(const JsonObject& tolerance) {
  const core::Tolerance machines = tolerance_named(tolerance, "machines");
  const core::Tolerance zones = tolerance_named(tolerance, "zones");
  const std::uint64_t down = tolerance.number("machines_down").value_or(0);
  std::string line = core::tolerance_text(machines, "machine") + ".";
  if (zones.count > 1) line += " " + core::tolerance_text(zones, "zone") + ".";
  if (down != 0) line += " " + counted(down, "machine") + (down == 1 ? " has" : " have") + " a node that is down.";
  if (down == machines.may_stop)
    line += std::string(down == 0 ? " Each" : " Another") + " reboot or failure can stop acknowledgements.";
  return line;
}

}  // namespace inkmesh::cli
