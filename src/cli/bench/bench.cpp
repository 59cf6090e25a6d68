// inkmesh bench: measures a running cluster.
#include <algorithm>
#include <chrono>
#include <csignal>
#include <iostream>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/text.h"
#include "cli/bench/cluster_view.h"
#include "cli/bench/crowd.h"
#include "cli/bench/own_drawings.h"
#include "cli/bench/report.h"
#include "cli/bench/steps.h"
#include "cli/common/commands.h"
#include "cli/common/node_client.h"
#include "cli/common/own_cluster.h"
#include "cli/common/target.h"
#include "cli/common/terminal.h"
#include "cli/common/usage_error.h"
#include "node/process/process.h"

namespace inkmesh::cli {
namespace measure {
namespace {

/// The addresses at which people connect: that of a balancer, or those of all nodes if `url` is one of them.
std::vector<NodeUrl> entrances(const NodeUrl& url, const ClusterView& view, bool stay) {
  const bool is_advertised = std::any_of(view.advertised.begin(), view.advertised.end(),
                                         [&url](const NodeUrl& one) { return one.text() == url.text(); });
  return is_advertised && !stay ? view.advertised : std::vector{url};
}

/// Empty if nobody would notice the run.
std::string signs_of_use(const ClusterView& view) {
  std::string signs;
  if (view.clients != 0) {
    signs = "The cluster is in use: it has " + counted(view.clients, "connection") + ". ";
  } else if (!view.is_whole) {
    signs = "The cluster may be in use: not every node has given its status, which needs the right admin on *. ";
  }
  if (view.has_webhooks)
    signs += "The cluster has webhooks, which will get the deletions of the benchmark's drawings. ";
  return signs;
}

bool may_load(const BenchArguments& arguments, const ClusterView& view) {
  const std::string signs = signs_of_use(view);
  if (arguments.yes || signs.empty()) return true;
  std::cerr << signs
            << (arguments.ramp ? "A ramp overloads it on purpose, so people will wait, and may be refused."
                               : "The load can make people wait.")
            << '\n';
  require_terminal();
  return agreed("Measure it anyway?");
}

std::vector<std::string> find_abandoned(const Target& cluster) {
  if (!cluster.own || cluster.own->config.auth) return abandoned_drawings(cluster.url, cluster.token);
  return abandoned_drawings(target_in(*cluster.own, {}, kListsNames).url, {});
}

/// Returns how many are left.
std::size_t delete_abandoned(const std::vector<std::string>& names, ClusterConnection& connection, Console& console) {
  const std::size_t left = delete_drawings(connection, names, console);
  if (left < names.size()) console.say("deleted " + counted(names.size() - left, "drawing") + " of earlier runs");
  return left;
}

/// A closed terminal must not leave drawings behind, either.
void watch_signals() {
  watch_stop_signals();
  const auto stop = [](int) {
    if (!stop_asked()) std::raise(SIGTERM);
  };
  if (std::signal(SIGHUP, stop) == SIG_IGN) std::signal(SIGHUP, SIG_IGN);  // as by nohup
}

/// The operator's own token cannot be narrowed.
std::string token_for_names(const Target& cluster, const std::string& start, const char* right) {
  return cluster.signer ? own_token(*cluster.signer, start + "*", right) : cluster.token;
}

/// `url`: for the status. `urls`: for the people, who are disconnected afterwards. `drawings` gets the names that they have used.
Outcome load(const BenchArguments& arguments, const Target& cluster, const NodeUrl& url,
             const std::vector<NodeUrl>& urls, const std::string& prefix, Console& console,
             std::vector<std::string>& drawings) {
  // Nodes without `auth` take X-Forwarded-For for a proxy, and refuse it.
  const std::vector<bench::Target> targets = targets_at(urls, !cluster.token.empty());
  const std::string token = token_for_names(cluster, prefix, "write");
  const Allowance allowance = allowance_at(url, token);
  node::raise_descriptor_limit();
  watch_signals();
  Crowd crowd(arguments, targets, token, prefix, progress_on(console));
  Outcome outcome = run_steps(
      arguments, crowd, allowance, [&] { return view_of(url, cluster.token); }, console);
  drawings = crowd.drawings();
  return outcome;
}

int exit_code_of(const Outcome& outcome) {
  if (!outcome.faults.text().empty()) return kWrongDelivery;
  return outcome.failure.empty() && outcome.drawings_left == 0 ? kOk : kFailed;
}

int run(const BenchArguments& arguments) {
  if (arguments.rate * arguments.seconds < 1)
    throw UsageError("each person must draw at least once: raise --rate or --seconds");
  const Target cluster = find_target(arguments.url, arguments.token, kChanges);
  Console console("bench");
  const std::string prefix = new_run_prefix();
  const NodeUrl url =
      after_redirects(parse_url(cluster.url), "/healthz", std::chrono::seconds(10), !cluster.token.empty());
  const ClusterView view = view_of(url, cluster.token);
  const std::vector<NodeUrl> urls = entrances(url, view, arguments.stay);
  // It connects now to learn the other nodes, because this one may be down when the drawings must be deleted.
  ClusterConnection connection({url, urls.size() == 1, "", token_for_names(cluster, std::string(kNameStart), "admin")},
                               [](const std::string&) {});
  connection.connect();
  connection.close();
  if (arguments.clean) {
    const std::vector<std::string> names = find_abandoned(cluster);
    if (names.empty()) console.say("no earlier run has left drawings");
    return delete_abandoned(names, connection, console) == 0 ? kOk : kFailed;
  }

  require_right_to_delete(url, cluster.token, prefix);
  if (view.has_problems)
    console.warn("the cluster has problems, which may change the result. `inkmesh status` shows them");
  if (!may_load(arguments, view)) {
    console.warn("nothing was measured");
    return kFailed;
  }
  try {
    delete_abandoned(find_abandoned(cluster), connection, console);
  } catch (const std::runtime_error& error) {
    console.warn(std::string("cannot look for drawings of earlier runs: ") + error.what());
  }

  std::vector<std::string> drawings;
  Outcome outcome = load(arguments, cluster, url, urls, prefix, console, drawings);
  if (!outcome.failure.empty()) console.warn(outcome.failure);
  if ((stop_asked() || !outcome.failure.empty()) && !drawings.empty())
    console.say("deleting its drawings. If this does not finish, `inkmesh bench --clean` deletes the rest");
  outcome.drawings_left = delete_drawings(connection, drawings, console);
  outcome.drawings_deleted = drawings.size() - outcome.drawings_left;
  if (outcome.drawings_deleted != 0) console.say("deleted its " + counted(outcome.drawings_deleted, "drawing"));
  const int code = exit_code_of(outcome);
  std::cout << (arguments.json ? report_json(arguments, outcome, code == kOk) : report_text(arguments, outcome));
  return code;
}

}  // namespace
}  // namespace measure

int run_bench(const BenchArguments& arguments) {
  return measure::run(arguments);
}

}  // namespace inkmesh::cli
