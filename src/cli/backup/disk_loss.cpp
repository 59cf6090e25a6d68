#include "cli/backup/disk_loss.h"

#include <algorithm>
#include <exception>
#include <iostream>
#include <stdexcept>

#include "cli/common/commands.h"
#include "cli/common/own_cluster.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli {
namespace {

/// Nothing: no node answers. `resolves_us`: see LogsGiven::resolves_loss_us. During an upgrade, a balancer may pass some questions to a node
/// of release 0.4.0, so UnknownQuestion is thrown only if no other question gets an answer.
std::optional<TimeUs> ask_for_disk_loss(const CallCluster& call, TimeUs resolves_us) {
  std::optional<TimeUs> latest_us;
  std::exception_ptr refusal;
  for (const auto& [node, quality] : call({}).nodes) {
    if (quality == SurveyAnswer::Quality::none) continue;
    try {
      if (const auto answer = ask_node<Receipts>(call, node, LogsGiven{{}, resolves_us}))
        latest_us = std::max(latest_us.value_or(0), answer->page.unresolved_loss_us);
    } catch (const UnknownQuestion&) {
      refusal = std::current_exception();
    }
  }
  if (refusal && !latest_us) std::rethrow_exception(refusal);
  return latest_us;
}

TimeUs answered_loss(std::optional<TimeUs> loss_us) {
  if (!loss_us) throw std::runtime_error("no node has answered whether disks were lost. See `inkmesh status`");
  return *loss_us;
}

}  // namespace

TimeUs resolve_disk_loss(const CallCluster& call, TimeUs since_us) {
  return answered_loss(ask_for_disk_loss(call, since_us));
}

std::optional<TimeUs> unresolved_disk_loss(const CallCluster& call) {
  return ask_for_disk_loss(call, 0);
}

TimeUs disk_loss_before_backup(const CallCluster& call) {
  try {
    return answered_loss(unresolved_disk_loss(call));
  } catch (const UnknownQuestion&) {
    return 0;
  }
}

int run_give_up_any(const GiveUpArguments& arguments) {
  if (arguments.disk_loss != arguments.nodes.empty())
    throw UsageError("expected `inkmesh give-up URL NODE...` or `inkmesh give-up URL --disk-loss`");
  if (!arguments.disk_loss) return run_give_up(arguments);
  Console console("give-up");
  const CallCluster call = call_over_http(arguments.url, token_for(arguments.url, arguments.token, {}), console);
  const TimeUs since_us = answered_loss(unresolved_disk_loss(call));
  if (since_us == 0) {
    std::cout << "No node that answers warns of lost disks.\n";
    return kOk;
  }
  std::cout << "This ends the warning that strokes may be missing, and brings none of them back. If a backup or an old "
               "disk turns up, inkmesh restore still adds its strokes."
            << std::endl;
  if (!arguments.yes) {
    require_terminal();
    if (!agreed("End the warning?")) throw std::runtime_error("nothing was given up");
  }
  if (resolve_disk_loss(call, since_us) != 0)
    throw std::runtime_error("the nodes have noticed another loss meanwhile. See `inkmesh status`");
  std::cout << "The warning has ended.\n";
  return kOk;
}

}  // namespace inkmesh::cli
