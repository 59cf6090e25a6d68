// inkmesh status: says whether a cluster has problems, and waits until it has none.
#include <chrono>
#include <iostream>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "base/cluster_config.h"
#include "cli/admin/no_listener.h"
#include "cli/admin/status_answers.h"
#include "cli/admin/status_entrances.h"
#include "cli/admin/status_output.h"
#include "cli/admin/status_restarts.h"
#include "cli/admin/status_verdict.h"
#include "cli/admin/wait_display.h"
#include "cli/common/commands.h"
#include "cli/common/node_client.h"
#include "cli/common/target.h"

namespace inkmesh::cli {
namespace {

constexpr std::chrono::milliseconds kStatusPause{500};

/// Throws as ask_one_node() does.
ClusterReport report_of(const NodeUrl& url, const StatusArguments& arguments,
                        const std::optional<Installation>& installation) {
  const NodeStatus first = ask_one_node(url, arguments.token);
  ClusterReport report;
  report.asked = first.id();
  report.is_of_one_node = arguments.one;
  if (arguments.one) {
    report.nodes.push_back({first.id(), format_address(url.address), first, {}, {}, {}});
  } else {
    report.nodes = ask_all_nodes(url, arguments.token, first, installation ? &installation->cluster : nullptr);
  }
  if (installation) inspect_own_services(installation->cluster, report.nodes);
  report.verdict = judge(report.nodes, arguments.wait_s ? KeyRotation::awaited : KeyRotation::tolerated,
                         without_secrets(arguments.url));
  if (!arguments.one)
    judge_entrances(probe_entrances(url, report.nodes, installation), report.nodes, installation, wall_s(),
                    report.verdict);
  return report;
}

ClusterReport report_of_failure(const std::runtime_error& error) {
  ClusterReport report;
  report.verdict.unknown.push_back(with_listener_advice(error.what()));
  return report;
}

/// Asks at least once. Before the time is over, only two good reports in a row end the wait: the first one may be older than the
/// effect of a signal that a script has just sent.
ClusterReport wait_for_no_problems(const NodeUrl& url, const StatusArguments& arguments,
                                   const std::optional<Installation>& installation) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(arguments.wait_s.value_or(0));
  WaitDisplay display("status");
  for (bool was_ok = false;; std::this_thread::sleep_for(kStatusPause)) {
    ClusterReport report;
    try {
      report = report_of(url, arguments, installation);
    } catch (const StatusNeedsToken& error) {
      return report_of_failure(error);
    } catch (const std::runtime_error& error) {  // the node may be restarting
      report = report_of_failure(error);
    }
    const bool is_ok = report.verdict.kind() == Verdict::Kind::ok;
    if ((is_ok && was_ok) || std::chrono::steady_clock::now() >= deadline) return report;
    if (!is_ok) display.show(report.verdict);
    was_ok = is_ok;
  }
}

}  // namespace

int run_status(const StatusArguments& given) {
  const Target target = find_target(given.url, given.token, kNeedsStatus);
  const auto installation = target.own && !target.own->is_folder ? std::optional(own_installation()) : std::nullopt;
  StatusArguments arguments = given;
  arguments.url = target.url;
  arguments.token = target.token;
  const NodeUrl url = parse_url(arguments.url);
  if (!arguments.check && !arguments.wait_s) {
    std::cout << (arguments.json ? ask_one_node(url, arguments.token).json() + "\n"
                                 : report_text(report_of(url, arguments, installation), arguments.details));
    return kOk;
  }
  const ClusterReport report = wait_for_no_problems(url, arguments, installation);
  std::cout << (arguments.json ? report_json(report) : report_text(report, arguments.details));
  const Verdict::Kind kind = report.verdict.kind();
  return kind == Verdict::Kind::ok ? kOk : kind == Verdict::Kind::problems ? kHasProblems : kCannotTell;
}

}  // namespace inkmesh::cli
