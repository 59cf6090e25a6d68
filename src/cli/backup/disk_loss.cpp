#include "cli/backup/disk_loss.h"

#include <algorithm>
#include <iostream>
#include <stdexcept>
#include <vector>

#include "cli/common/commands.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli {
namespace {

struct LossAnswers {
  std::optional<TimeUs> latest_us;  ///< nothing: no node has answered
  std::vector<NodeId> whole;        ///< those that have answered, and need no resync
};

/// `resolves_us`: see LogsGiven::resolves_loss_us.
LossAnswers ask_for_disk_loss(const CallCluster& call, TimeUs resolves_us) {
  LossAnswers answers;
  for (const auto& [node, quality] : call({}).nodes) {
    if (quality == SurveyAnswer::Quality::none) continue;
    const auto answer = ask_node<Receipts>(call, node, LogsGiven{{}, resolves_us});
    if (!answer) continue;
    answers.latest_us = std::max(answers.latest_us.value_or(0), answer->page.unresolved_loss_us);
    if (answer->is_whole) answers.whole.push_back(node);
  }
  return answers;
}

TimeUs answered_loss(std::optional<TimeUs> loss_us) {
  if (!loss_us) throw std::runtime_error("no node has answered whether disks were lost. See `inkmesh status`");
  return *loss_us;
}

}  // namespace

TimeUs resolve_disk_loss(const CallCluster& call, TimeUs since_us) {
  return answered_loss(ask_for_disk_loss(call, since_us).latest_us);
}

std::optional<TimeUs> unresolved_disk_loss(const CallCluster& call) {
  return ask_for_disk_loss(call, 0).latest_us;
}

std::optional<TimeUs> disk_loss_before_backup(const CallCluster& call) {
  try {
    const LossAnswers answers = ask_for_disk_loss(call, 0);
    if (answers.latest_us.value_or(0) != 0) return answers.latest_us;
    if (!answers.whole.empty() && call({answers.whole}).complete) return 0;
    return std::nullopt;
  } catch (const std::runtime_error&) {
    return std::nullopt;
  }
}

int run_give_up_any(const GiveUpArguments& arguments) {
  if (arguments.disk_loss != arguments.nodes.empty())
    throw UsageError("expected `inkmesh give-up URL NODE...` or `inkmesh give-up URL --disk-loss`");
  if (!arguments.disk_loss) return run_give_up(arguments);
  Console console("give-up");
  const CallCluster call = call_over_http(arguments.url, arguments.token, console);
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
