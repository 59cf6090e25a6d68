// inkmesh status: says whether a cluster has problems, and waits until it has none.
#include <algorithm>
#include <chrono>
#include <iostream>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/cluster_config.h"
#include "cli/admin/no_listener.h"
#include "cli/admin/status_answers.h"
#include "cli/admin/status_output.h"
#include "cli/admin/status_verdict.h"
#include "cli/common/commands.h"
#include "cli/common/node_client.h"
#include "cli/common/own_cluster.h"
#include "cli/common/service.h"
#include "cli/common/terminal.h"
#include "config/config_values.h"
#include "config/config_yaml.h"

namespace inkmesh::cli {
namespace {

constexpr std::chrono::milliseconds kStatusPause{500};

/// Makes the commands in a node's text ready to run.
std::string with_url(std::string text, const std::string& url) {
  const std::string word = " URL ";
  for (std::size_t at = text.find(word); at != std::string::npos; at = text.find(word, at + url.size()))
    text.replace(at, word.size(), ' ' + url + ' ');
  return text;
}

/// Throws as ask_one_node() does.
ClusterReport report_of(const NodeUrl& url, const StatusArguments& arguments) {
  const NodeStatus first = ask_one_node(url, arguments.token);
  ClusterReport report;
  report.asked = first.id();
  report.is_of_one_node = arguments.one;
  if (arguments.one) {
    report.nodes.push_back({first.id(), format_address(url.address), first, {}, {}, {}});
  } else {
    report.nodes = ask_all_nodes(url, arguments.token, first);
  }
  report.verdict = judge(report.nodes);
  for (std::string& note : report.verdict.notes) {
    if (is_disk_loss(note)) note = with_url(note, without_secrets(arguments.url));
  }
  return report;
}

ClusterReport report_of_failure(const std::runtime_error& error) {
  ClusterReport report;
  report.verdict.unknown.push_back(with_listener_advice(error.what()));
  return report;
}

/// Says on standard error what the command waits for, whenever that changes.
class WaitDisplay {
 public:
  void show(const Verdict& verdict) {
    constexpr std::size_t shown_max = 5;
    constexpr std::chrono::seconds figures_every{10};
    // The problems already name the nodes that are down, and the final report has everything.
    const std::vector<std::string>& all = verdict.problems.empty() ? verdict.unknown : verdict.problems;
    std::string text = "waiting until this has ended:";
    for (std::size_t i = 0; i < std::min(all.size(), shown_max); ++i)
      text += "\n- " + all[i];
    if (all.size() > shown_max) text += "\n- and " + std::to_string(all.size() - shown_max) + " more";
    const auto now = std::chrono::steady_clock::now();
    const bool same_subjects = without_figures(text) == without_figures(shown_);
    if (text == shown_ || (same_subjects && now < shown_at_ + figures_every)) return;
    console_.say(text);
    shown_ = std::move(text);
    shown_at_ = now;
  }

 private:
  /// Percentages and counts change with each answer. The digits in the id of a node stay.
  static std::string without_figures(const std::string& text) {
    std::string rest;
    for (const char c : text) {
      const bool begins_word = !rest.empty() && (rest.back() == ' ' || rest.back() == '(');
      if (!begins_word || c < '0' || c > '9') rest += c;
    }
    return rest;
  }

  Console console_{"status"};
  std::string shown_;
  std::chrono::steady_clock::time_point shown_at_;
};

/// Asks at least once. Before the time is over, only two good reports in a row end the wait: the first one may be older than the
/// effect of a signal that a script has just sent.
ClusterReport wait_for_no_problems(const NodeUrl& url, const StatusArguments& arguments) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(arguments.wait_s.value_or(0));
  WaitDisplay display;
  for (bool was_ok = false;; std::this_thread::sleep_for(kStatusPause)) {
    ClusterReport report;
    try {
      report = report_of(url, arguments);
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

std::string own_url(const std::string& token) {
  const ClusterConfig cluster = config::load_cluster(kServiceConfig);
  std::vector<std::string> urls = urls_of(cluster);
  // These need no token.
  for (const NodeSettings& node : cluster.nodes) {
    if (cluster.auth && node.admin && !config::is_wildcard(*node.admin))
      urls.push_back("http://" + format_address(*node.admin));
  }
  return first_answering(urls,
                         [&token](const std::string& url) { ask_one_node(parse_url(url), token_for(url, token, {})); });
}

}  // namespace

int run_status(const StatusArguments& given) {
  StatusArguments arguments = given;
  if (arguments.url.empty()) arguments.url = own_url(given.token);
  arguments.token = token_for(arguments.url, given.token, {});
  const NodeUrl url = parse_url(arguments.url);
  if (!arguments.check && !arguments.wait_s) {
    std::cout << (arguments.json ? ask_one_node(url, arguments.token).json() + "\n"
                                 : report_text(report_of(url, arguments), arguments.details));
    return kOk;
  }
  const ClusterReport report = wait_for_no_problems(url, arguments);
  std::cout << (arguments.json ? report_json(report) : report_text(report, arguments.details));
  const Verdict::Kind kind = report.verdict.kind();
  return kind == Verdict::Kind::ok ? kOk : kind == Verdict::Kind::problems ? kHasProblems : kCannotTell;
}

}  // namespace inkmesh::cli
