// inkmesh give-up: lets a change of the node list go on without removed nodes that are lost.
#include <algorithm>
#include <chrono>
#include <iostream>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/text.h"
#include "cli/admin/status_answers.h"
#include "cli/common/commands.h"
#include "cli/common/node_client.h"
#include "cli/common/terminal.h"
#include "cli/common/usage_error.h"
#include "inkmesh/stroke.h"

namespace inkmesh::cli {
namespace {

constexpr std::chrono::milliseconds kGiveUpTimeout{15'000};

/// The nodes of `named` that are not given up yet. Throws std::runtime_error unless these are all that the change lacks: the
/// estimate is for all of them together.
std::vector<NodeId> still_missing(const NodeStatus& status, const std::vector<NodeId>& named) {
  std::vector<NodeId> missing = status.object("list_change").texts("missing");
  const std::vector<JsonObject> given_up = status.objects("given_up");
  for (const NodeId& node : named) {
    const auto is_it = [&node](const JsonObject& record) { return record.text("node") == node; };
    if (std::count(missing.begin(), missing.end(), node) != 0 || std::any_of(given_up.begin(), given_up.end(), is_it))
      continue;
    throw std::runtime_error("nothing was given up: " + status.id() + " does not wait for " + node +
                             ". A node can be given up when it is down, and the other nodes have been reloaded with a "
                             "cluster file that lacks it");
  }
  for (const NodeId& node : missing) {
    if (std::count(named.begin(), named.end(), node) != 0) continue;
    throw std::runtime_error("nothing was given up: the removed node " + node +
                             " is down too. Start it so that it hands off its strokes, or name it as well");
  }
  return missing;
}

/// Explains what may be lost, and asks unless `yes` is set. Throws if the operator does not agree.
void confirm_loss(const NodeStatus& status, const std::vector<NodeId>& missing, bool yes) {
  const std::uint64_t percent = status.object("list_change").number("at_risk_percent").value_or(0);
  std::cout << "Without " << joined(missing)
            << ", this may be missing, and the drawings will still be called complete:\n";
  if (percent != 0)
    std::cout << "- about " << percent << " % of all drawings and documents, which have no other home\n";
  std::cout << "- in any drawing, strokes whose other copies were on a node that was down or has lost its disk\n"
            << "- deletions and revocations that no other node has stored: repeat recent ones\n"
            << "If a disk turns up, run inkmesh retire on its server: its strokes return." << std::endl;
  if (!yes) {
    require_terminal();
    if (!agreed("Give up " + joined(missing) + "?")) throw std::runtime_error("nothing was given up");
  }
}

}  // namespace

int run_give_up(const GiveUpArguments& arguments) {
  const NodeUrl url = parse_url(arguments.url);
  for (const NodeId& node : arguments.nodes) {
    if (!valid_node_id(node)) throw UsageError("NODE: expected ids with spaces between them, as in 'ws4 ws5'");
  }
  const NodeStatus status = ask_one_node(url, arguments.token);
  const std::vector<NodeId> missing = still_missing(status, arguments.nodes);
  if (!missing.empty()) confirm_loss(status, missing, arguments.yes);
  // Also for nodes that were given up before, because only this request tells that the decision is on the disk.
  std::string target = "/give-up?nodes=";
  for (const NodeId& node : arguments.nodes)
    target += node + (&node == &arguments.nodes.back() ? "" : ",");
  const HttpAnswer answer = http_post(url, target, "application/json", {}, kGiveUpTimeout, arguments.token);
  if (answer.status != 200) {
    throw std::runtime_error(refusal_of(answer, arguments.url, "give up nodes",
                                        "this token may not give up nodes: it needs the right admin on *"));
  }
  if (missing.empty()) {
    std::cout << "Given up before: " << joined(arguments.nodes) << ".\n";
    return kOk;
  }
  std::cout << "Given up: " << joined(missing)
            << ". The change continues: inkmesh status URL --wait 3600 waits for its end.\n";
  return kOk;
}

}  // namespace inkmesh::cli
