#include "cli/apply/plan_report.h"

#include <algorithm>
#include <cctype>

#include "base/cluster_config.h"
#include "base/text.h"
#include "cli/apply/setting_risks.h"
#include "cli/common/terminal.h"
#include "config/setting_changes.h"
#include "model/fault_tolerance.h"

namespace inkmesh::cli::setup {
namespace {

void add_once(std::vector<std::string>& texts, const std::string& text) {
  if (std::find(texts.begin(), texts.end(), text) == texts.end()) texts.push_back(text);
}

std::string tolerance_sentence(const ClusterConfig& cluster) {
  const core::FaultTolerance tolerance = core::fault_tolerance(node_list(cluster));
  return core::tolerance_text(tolerance.machines, "machine") +
         (tolerance.zones.count > 1 ? "; " + core::tolerance_text(tolerance.zones, "zone") : "") + ".\n";
}

/// The rules of its file may not be in force yet.
bool awaits_keep_rules(const MachineFacts& machine) {
  return std::any_of(machine.statuses.begin(), machine.statuses.end(), [](const auto& node) {
    const std::vector<std::string> keys = node.second.texts("needs_restart");
    return std::count(keys.begin(), keys.end(), "keep") != 0;
  });
}

}  // namespace

PlanReport::PlanReport(const FactsByHost& facts, const ClusterConfig& cluster)
    : tolerance_after_(tolerance_sentence(cluster)) {
  for (const auto& [host, machine] : facts) {
    if (machine.installed() != nullptr) compare(host, *machine.installed(), cluster);
    if (machine.installed() == nullptr && !machine.keys.empty())
      add_risk(host + " has no readable cluster file, so this plan cannot say which of its settings change.");
    if (!awaits_keep_rules(machine)) continue;
    ClusterConfig without_rules = cluster;
    without_rules.keep.clear();
    for (const std::string& risk : risks_of({"keep", {}, {}}, without_rules, cluster))
      add_risk(risk);
  }
  if (!tolerances_before_.empty()) return;
  // A new cluster is compared with one that needs tokens and keys.
  ClusterConfig closed = cluster;
  closed.auth.emplace();
  if (cluster.auth) closed.auth = cluster.auth;
  closed.auth->anonymous = {};
  closed.open_to_all = closed.insecure = false;
  for (const config::SettingChange& change : config::setting_changes(closed, cluster)) {
    for (const std::string& risk : risks_of(change, closed, cluster))
      add_risk(risk);
  }
}

void PlanReport::compare(const std::string& host, const ClusterConfig& installed, const ClusterConfig& cluster) {
  add_once(tolerances_before_, tolerance_sentence(installed));
  std::string lines;
  for (const config::SettingChange& change : config::setting_changes(installed, cluster)) {
    const auto shown = [](const std::string& value) { return value.empty() ? "(not set)" : value; };
    lines += "  " + change.key + ": " + shown(change.before) + " -> " + shown(change.after) + "\n";
    for (const std::string& risk : risks_of(change, installed, cluster))
      add_risk(risk);
  }
  if (lines.empty()) return;
  has_work_ = true;
  const auto same = std::find_if(settings_.begin(), settings_.end(),
                                 [&lines](const SettingGroup& group) { return group.lines == lines; });
  (same != settings_.end() ? *same : settings_.emplace_back(SettingGroup{{}, lines})).hosts.push_back(host);
}

void PlanReport::add_step(const std::string& host, const std::string& subject,
                          const std::vector<std::string>& effects) {
  const std::string start = subject + ": ";
  if (effects.empty()) steps_.push_back({host, start + "nothing has changed"});
  for (const std::string& effect : effects) {
    has_work_ = true;
    steps_.push_back({host, start + effect});
    if (!starts_with(effect, "! ")) continue;
    std::string sentence = effect.substr(2) + (ends_with(effect, ".") ? "" : ".");
    sentence[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(sentence[0])));
    add_risk(sentence);
  }
}

void PlanReport::add_note(const std::string& sentence) {
  add_once(notes_, sentence);
}

void PlanReport::add_risk(const std::string& sentence) {
  add_once(risks_, sentence);
}

std::string PlanReport::text() const {
  std::string text;
  for (const auto& [hosts, lines] : settings_)
    text += "\nSettings that change at " + some_of(hosts) + ":\n" + lines;
  if (has_work_) {
    Table table({{"MACHINE"}, {"STEP"}});
    for (const std::vector<std::string>& step : steps_)
      table.add(step);
    text += "\n" + table.text();
  } else {
    text += "\nNothing to do: all machines have this folder already.\n";
  }
  text += "\n";
  const bool stays = tolerances_before_ == std::vector{tolerance_after_};
  for (const std::string& before : stays ? std::vector<std::string>() : tolerances_before_)
    text += "Fault tolerance now:        " + before;
  text += (stays ? "Fault tolerance: " : "Fault tolerance afterwards: ") + tolerance_after_;
  for (const std::string& note : notes_)
    text += note + "\n";
  if (!risks_.empty()) text += "\nThis needs your consent:\n";
  for (const std::string& risk : risks_)
    text += "- " + risk + "\n";
  return text;
}

}  // namespace inkmesh::cli::setup
