// Finds nodes that would answer the same request differently, or that have different keys, from their status.
#pragma once

#include <string>
#include <vector>

#include "cli/admin/status_answers.h"

namespace inkmesh::cli {

/// A text for each setting and each key on which the nodes disagree. It names the smallest group of nodes first.
struct SettingDifferences {
  std::vector<std::string> problems;
  std::vector<std::string> notes;  ///< the difference may be intended, or be a step of a key rotation
};

/// How to judge a token key that some nodes have and others lack.
enum class KeyRotation {
  tolerated,  ///< a note, so that monitoring stays quiet during a rotation
  awaited,    ///< a problem, because the script that waits may sign with the new key next
};

/// A node that does not report a setting, because it runs another release, is left out of that comparison.
SettingDifferences differing_settings(const std::vector<const NodeStatus*>& nodes, KeyRotation rotation);

}  // namespace inkmesh::cli
