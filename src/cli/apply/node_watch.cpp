#include "cli/apply/node_watch.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <iostream>
#include <set>
#include <stdexcept>
#include <thread>

#include "base/cluster_config.h"
#include "base/timer_scale.h"
#include "cli/admin/status_verdict.h"
#include "cli/admin/wait_display.h"
#include "cli/apply/machine_scripts.h"

namespace inkmesh::cli::setup {
namespace {

constexpr std::chrono::minutes kPatience{2};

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
    auto progress_at = std::chrono::steady_clock::now();
    for (unsigned good_rounds = 0;; std::this_thread::sleep_for(std::chrono::milliseconds(500))) {
      ask_all();
      const NodeAt* const next = next_to_restart();
      good_rounds = (next != nullptr ? may_restart(*next) : are_all_done()) ? good_rounds + 1 : 0;
      const auto now = std::chrono::steady_clock::now();
      const auto moves = [](const NodeAnswer& node) { return node.status && is_moving_strokes(*node.status); };
      if (good_rounds >= 2 || std::any_of(answers_.begin(), answers_.end(), moves)) progress_at = now;
      if (good_rounds >= 2) {
        if (next == nullptr) return;
        restart(*next);
        good_rounds = 0;
      } else if (good_rounds == 0) {
        const Verdict verdict = judge(answers_, KeyRotation::tolerated);
        if (now > progress_at + scaled(kPatience)) give_up(verdict);
        // Most waits are too short to be worth explaining.
        if (now > began_ + std::chrono::seconds(10)) display_.show(verdict);
      }
    }
  }

 private:
  void ask_all() {
    answers_.clear();
    for (const NodeAt& place : listed_) {
      const std::string url = local_url(node_settings(cluster_, place.node));
      Outcome outcome = machines_.run(place.host, preamble_ + "inkmesh status " + shell_quoted(url) + " --json");
      NodeAnswer& node = answers_.emplace_back();
      node.id = place.node;
      // The user's profile may print lines, too.
      node.status = NodeStatus::parse(outcome.output.erase(0, outcome.output.find("{\"node\":")));
      if (node.status && node.status->id() != place.node) node.status.reset();
      node.reason = outcome.errors;
    }
  }

  static bool needs_restart(const NodeAnswer& node) {
    // A node that listens at other addresses than its file has cannot say so.
    if (!node.status) return node.reason.find(std::strerror(ECONNREFUSED)) != std::string::npos;
    // Its removal was cancelled too late.
    const std::string stage = node.status->object("list_change").text("stage");
    return stage == "left" || stage == "dropped" || !node.status->texts("removed_by").empty() ||
           !node.status->texts("needs_restart").empty();
  }

  const NodeAt* next_to_restart() const {
    const NodeAt* next = nullptr;
    for (std::size_t i = 0; i < answers_.size(); ++i) {
      if (!needs_restart(answers_[i]) || restarted_.count(answers_[i].id) != 0) continue;
      // One that serves nobody goes first, because the others may be waiting for it.
      if (next == nullptr || !is_ready(answers_[i])) next = &listed_[i];
    }
    return next;
  }

  static bool is_ready(const NodeAnswer& node) {
    return node.status && node.status->flag("ready");
  }
  bool are_all_done() const {
    return std::all_of(answers_.begin(), answers_.end(), [this](const NodeAnswer& node) {
      return node.status && is_in_step(*node.status, ids_) && !needs_restart(node);
    });
  }

  /// A setting with which one node does not come back must not take the others down.
  bool may_restart(const NodeAt& next) const {
    const auto own =
        std::find_if(answers_.begin(), answers_.end(), [&](const NodeAnswer& node) { return node.id == next.node; });
    return std::all_of(answers_.begin(), answers_.end(), [&](const NodeAnswer& node) {
      if (is_ready(*own)) return node.status && is_in_step(*node.status, ids_);
      return restarted_.count(node.id) == 0 || is_ready(node);
    });
  }

  void restart(const NodeAt& place) {
    std::cout << "Restarting " << place.node << ", because a reload cannot apply this change." << std::endl;
    restarted_.insert(place.node);
    if (machines_.run(place.host, "systemctl restart " + shell_quoted("inkmesh@" + place.node), true).code == 0) return;
    throw std::runtime_error(place.node + " did not start again, so no other node was restarted. On " + place.host +
                             ", journalctl -u inkmesh@" + place.node + " says why");
  }

  [[noreturn]] static void give_up(const Verdict& verdict) {
    std::string text = "the folder is installed, but the nodes make no progress with it:";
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
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::set<NodeId> ids_;
  std::vector<NodeAnswer> answers_;  ///< in the order of listed_
  std::set<NodeId> restarted_;
  WaitDisplay display_{"apply"};
};

}  // namespace

void await_nodes(const Machines& machines, const ClusterConfig& cluster, const std::vector<NodeAt>& listed,
                 const std::string& preamble) {
  NodeWatch(machines, cluster, listed, preamble).run();
}

}  // namespace inkmesh::cli::setup
