#include "cli/apply/node_watch.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <iostream>
#include <optional>
#include <set>
#include <stdexcept>
#include <thread>

#include "base/cluster_config.h"
#include "base/text.h"
#include "base/timer_scale.h"
#include "cli/admin/restart_rule.h"
#include "cli/admin/status_verdict.h"
#include "cli/admin/wait_display.h"
#include "cli/apply/machine_scripts.h"

namespace inkmesh::cli::setup {
namespace {

using WatchClock = std::chrono::steady_clock;

constexpr std::chrono::minutes kPatience{2};

/// What a node's server has told.
struct WatchedNode {
  NodeView view;
  std::vector<std::string> reasons = {};  ///< for a restart
  bool awaits_turn = false;               ///< an upgrade of the package has started inkmesh-restart@ for it
};

/// `outcome`: of watch_script().
WatchedNode read_watch(const NodeId& id, const Outcome& outcome) {
  const std::size_t json = std::min(outcome.output.find("{\"node\":"), outcome.output.size());
  const auto has = [&](const char* line) { return outcome.output.find(line) < json; };
  WatchedNode node{{id, has("running "), outcome.errors.empty() ? "it gives no status" : outcome.errors}};
  node.awaits_turn = has("waiting ");
  if (auto status = NodeStatus::parse(outcome.output.substr(json)); status && status->id() == id) {
    node.reasons = reasons_to_restart(*status);
    node.view = NodeView::of(std::move(*status));
  } else if (node.view.runs && outcome.errors.find(std::strerror(ECONNREFUSED)) != std::string::npos) {
    // It listens at other addresses than its file has, and may have clients there.
    node.reasons = {"nodes"};
    node.view.why_unready.clear();
  }
  if (has("replaced ") && std::count(node.reasons.begin(), node.reasons.end(), kProgramReason) == 0)
    node.reasons.insert(node.reasons.begin(), kProgramReason);
  return node;
}

class NodeWatch {
 public:
  NodeWatch(const Machines& machines, const ClusterConfig& cluster, const std::vector<NodeAt>& listed,
            const std::string& preamble)
      : machines_(machines), cluster_(cluster), listed_(listed), preamble_(preamble) {
    for (const NodeAt& place : listed)
      ids_.insert(place.node);
  }

  /// The first good round may be older than the effect of a reload, so each step needs two in a row.
  void run() {
    auto progress_at = WatchClock::now();
    for (unsigned good_rounds = 0;; std::this_thread::sleep_for(std::chrono::milliseconds(500))) {
      ask_all();
      note_return();
      const std::optional<std::size_t> next = next_to_restart();
      const std::string obstacle = next ? why_not_restart(*next) : why_not_done();
      good_rounds = obstacle.empty() ? good_rounds + 1 : 0;
      if (good_rounds >= 2 && !next) return;
      const auto moves = [](const NodeView& node) { return node.status && is_moving_strokes(*node.status); };
      if (good_rounds >= 2 || std::any_of(views_.begin(), views_.end(), moves)) {
        if (good_rounds >= 2 && !cancel_turns()) restart(*next);
        good_rounds = 0;
        progress_at = WatchClock::now();
      }
      if (obstacle.empty()) continue;
      if (WatchClock::now() > progress_at + scaled(kPatience)) give_up(obstacle);
      // Most waits are too short to be worth explaining.
      if (WatchClock::now() > step_at_ + std::chrono::seconds(10)) display_.show(verdict_with(obstacle));
    }
  }

 private:
  void ask_all() {
    nodes_.clear();
    views_.clear();
    for (const auto& [id, host] : listed_) {
      nodes_.push_back(read_watch(id, machines_.run(host, preamble_ + watch_script(node_settings(cluster_, id)))));
      views_.push_back(nodes_.back().view);
    }
  }

  /// A node is restarted once: if that has not helped, another restart would not either.
  bool is_pending(std::size_t node) const {
    return !nodes_[node].reasons.empty() && restarted_.count(node) == 0;
  }

  std::optional<std::size_t> next_to_restart() const {
    std::optional<std::size_t> next;
    for (std::size_t node = 0; node < nodes_.size(); ++node) {
      // One that serves nobody goes first, because the others may be waiting for it.
      if (is_pending(node) && !is_serving(views_[node], views_)) return node;
      if (is_pending(node) && !next) next = node;
    }
    return next;
  }

  std::string why_folder_unused() const {
    for (const NodeView& node : views_) {
      if (node.status && !uses_folder(*node.status, ids_)) return node.id + " does not use the folder's node list yet";
    }
    return {};
  }

  std::string why_not_restart(std::size_t next) const {
    // A setting with which one node does not come back must not take the others down.
    if (away_ && !views_[*away_].status) return views_[*away_].id + " gives no status";
    const std::string why = why_no_restart(views_[next], views_);
    return why.empty() && is_serving(views_[next], views_) ? why_folder_unused() : why;
  }

  std::string why_not_done() const {
    for (const auto& [view, reasons, awaits_turn] : nodes_) {
      if (std::string why = why_behind(view, views_); !why.empty()) return why;
      if (!reasons.empty()) return view.id + " still needs a restart for " + joined(reasons);
    }
    return why_folder_unused();
  }

  /// Takes over from the package's restarts, so that only one party decides. True if there were any, since one may just have begun.
  bool cancel_turns() const {
    bool had_any = false;
    for (std::size_t node = 0; node < nodes_.size(); ++node) {
      if (!nodes_[node].awaits_turn || !is_pending(node)) continue;
      const auto& [id, host] = listed_[node];
      std::string unit = "inkmesh-restart@" + id;
      const Outcome outcome = machines_.run(host, "systemctl stop " + shell_quoted(unit));
      if (outcome.code != 0)
        throw std::runtime_error(
            unit.append(" cannot be stopped at ").append(host).append(": ").append(outcome.errors));
      had_any = true;
    }
    return had_any;
  }

  void restart(std::size_t next) {
    std::size_t count = restarted_.size();
    for (std::size_t node = 0; node < nodes_.size(); ++node)
      count += is_pending(node) ? 1U : 0U;
    restarted_.insert(next);
    const auto& [id, host] = listed_[next];
    std::cout << "Restarting " << id << " (" << restarted_.size() << " of " << count << "), for "
              << joined(nodes_[next].reasons) << "." << std::endl;
    away_ = next;
    step_at_ = WatchClock::now();
    if (machines_.run(host, "systemctl restart " + shell_quoted("inkmesh@" + id), true).code != 0)
      throw std::runtime_error(not_back_text());
  }

  void note_return() {
    if (!away_ || !views_[*away_].status || !why_behind(views_[*away_], views_).empty()) return;
    const auto waited = std::chrono::ceil<std::chrono::seconds>(WatchClock::now() - step_at_);
    std::cout << views_[*away_].id << " is back after " << waited.count() << " s." << std::endl;
    away_.reset();
  }

  std::string not_back_text() const {
    const auto& [id, host] = listed_[*away_];
    return id + " has not come back from its restart, so no other node was restarted. On " + host +
           ", journalctl -u inkmesh@" + id + " says why";
  }

  /// The nodes' own problems have remedies, so `obstacle` is only shown if there are none.
  Verdict verdict_with(const std::string& obstacle) const {
    std::vector<NodeAnswer> answers;
    answers.reserve(views_.size());
    for (const NodeView& node : views_)
      answers.push_back({node.id, {}, node.status, {}, node.why_unready, {}});
    Verdict verdict = judge(answers, KeyRotation::tolerated);
    if (verdict.kind() == Verdict::Kind::ok) verdict.problems.push_back(obstacle + ".");
    return verdict;
  }

  [[noreturn]] void give_up(const std::string& obstacle) const {
    std::string text =
        away_ ? not_back_text() + ":" : "the folder is installed, but the nodes make no progress with it:";
    const Verdict verdict = verdict_with(obstacle);
    for (const std::vector<std::string>* const list : {&verdict.problems, &verdict.unknown}) {
      for (const std::string& line : *list)
        text.append("\n- ").append(line);
    }
    throw std::runtime_error(text + "\nCorrect that, or undo your edit, and repeat the command");
  }

  const Machines& machines_;
  const ClusterConfig& cluster_;
  const std::vector<NodeAt>& listed_;
  const std::string& preamble_;
  std::set<NodeId> ids_;
  // These two are in the order of listed_, and a node's number is its place there.
  std::vector<WatchedNode> nodes_;
  std::vector<NodeView> views_;
  std::set<std::size_t> restarted_;
  std::optional<std::size_t> away_;                     ///< the node that was restarted last, until it is back
  WatchClock::time_point step_at_ = WatchClock::now();  ///< of that restart, or of the start of the watch
  WaitDisplay display_{"apply"};
};

}  // namespace

void await_nodes(const Machines& machines, const ClusterConfig& cluster, const std::vector<NodeAt>& listed,
                 const std::string& preamble) {
  NodeWatch(machines, cluster, listed, preamble).run();
}

}  // namespace inkmesh::cli::setup
