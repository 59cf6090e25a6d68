// The plan of `inkmesh apply` as the operator reads it.
#pragma once

#include <string>
#include <vector>

#include "cli/apply/machine_facts.h"

namespace inkmesh::cli::setup {

class PlanReport {
 public:
  /// Compares `cluster` with the file of each machine that has a node.
  PlanReport(const FactsByHost& facts, const ClusterConfig& cluster);

  /// `effects`: as an installer prints them. One that begins with "! " needs consent. None: nothing changes for `subject`.
  void add_step(const std::string& host, const std::string& subject, const std::vector<std::string>& effects);
  void add_note(const std::string& sentence);
  void add_risk(const std::string& sentence);

  const std::vector<std::string>& risks() const {
    return risks_;
  }
  bool has_work() const {
    return has_work_;
  }
  std::string text() const;

 private:
  void compare(const std::string& host, const ClusterConfig& installed, const ClusterConfig& cluster);

  /// Machines with the same changes.
  struct SettingGroup {
    std::vector<std::string> hosts;
    std::string lines;
  };

  std::vector<SettingGroup> settings_;
  std::vector<std::vector<std::string>> steps_;  ///< the host and the text of each
  std::vector<std::string> tolerances_before_;   ///< several if the machines' files differ
  std::string tolerance_after_;
  std::vector<std::string> notes_;
  std::vector<std::string> risks_;
  bool has_work_ = false;
};

}  // namespace inkmesh::cli::setup
