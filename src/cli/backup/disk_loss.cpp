#include "cli/backup/disk_loss.h"

#include <algorithm>
#include <iostream>
#include <stdexcept>

#include "cli/common/commands.h"
#include "cli/common/own_cluster.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli {

TimeUs resolve_disk_loss(const CallCluster& call, TimeUs since_us) {
  TimeUs latest_us = 0;
  for (const auto& [node, quality] : call({}).nodes) {
    if (quality == SurveyAnswer::Quality::none) continue;
    if (const auto answer = ask_node<Receipts>(call, node, LogsGiven{{}, since_us}))
      latest_us = std::max(latest_us, answer->page.unresolved_loss_us);
  }
  return latest_us;
}

int run_give_up_any(const GiveUpArguments& arguments) {
  if (arguments.disk_loss != arguments.nodes.empty())
    throw UsageError("expected `inkmesh give-up URL NODE...` or `inkmesh give-up URL --disk-loss`");
  if (!arguments.disk_loss) return run_give_up(arguments);
  Console console("give-up");
  const CallCluster call = call_over_http(arguments.url, token_for(arguments.url, arguments.token, {}), console);
  const TimeUs since_us = unresolved_disk_loss(call);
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
