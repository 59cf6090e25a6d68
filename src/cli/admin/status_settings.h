// Finds nodes that would answer the same request differently, from `request_settings` and `token_keys` in their status.
#pragma once

#include <string>
#include <vector>

#include "cli/admin/status_answers.h"

namespace inkmesh::cli {

/// A text for each setting and each token key on which the nodes disagree. It names the smallest group of nodes first.
struct SettingDifferences {
  std::vector<std::string> problems;
  std::vector<std::string> notes;  ///< the difference may be intended, or be a step of a key rotation
};

/// A node that does not report a setting, as one of an earlier release, is left out of that comparison.
SettingDifferences differing_settings(const std::vector<const NodeStatus*>& nodes);

}  // namespace inkmesh::cli
