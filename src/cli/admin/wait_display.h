// The progress of a wait for a cluster.
#pragma once

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "cli/admin/status_verdict.h"
#include "cli/common/terminal.h"

namespace inkmesh::cli {

/// Says on standard error what a command waits for, whenever that changes.
class WaitDisplay {
 public:
  explicit WaitDisplay(const std::string& command) : console_(command) {}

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

  Console console_;
  std::string shown_;
  std::chrono::steady_clock::time_point shown_at_;
};

}  // namespace inkmesh::cli
