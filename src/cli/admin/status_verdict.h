// Judges a cluster by the answers of its nodes.
#pragma once

#include <string>
#include <vector>

#include "cli/admin/status_answers.h"
#include "cli/admin/status_settings.h"

namespace inkmesh::cli {

/// Each text is for operators, and is there once, however many nodes report it.
struct Verdict {
  enum class Kind {
    ok,        ///< every node has answered, and nothing is wrong or unfinished
    problems,  ///< at least one is known, whether or not every node has answered
    unknown,   ///< no problem is known, but a status is missing
  };

  std::vector<std::string> problems;  ///< what is wrong or unfinished
  std::vector<std::string> unknown;   ///< whose status is missing, and why
  std::vector<std::string> notes;     ///< chosen settings and normal states. They never change the kind
  bool has_disk_loss = false;  ///< one of the notes says that so many disks were lost that strokes may be missing

  Kind kind() const {
    if (!problems.empty()) return Kind::problems;
    return unknown.empty() ? Kind::ok : Kind::unknown;
  }
};

/// Besides the `problems` that the nodes report, it finds states that normally end within seconds. Nodes do not report those,
/// because monitoring would alert on each of them, but a script must not take its next step before they have ended.
/// `url`: the cluster's address, for the commands that the note about lost disks advises.
Verdict judge(const std::vector<NodeAnswer>& nodes, KeyRotation rotation = KeyRotation::tolerated,
              const std::string& url = "URL");

}  // namespace inkmesh::cli
