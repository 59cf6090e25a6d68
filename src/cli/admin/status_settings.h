// Finds nodes that would answer the same request differently, from `request_settings` and `token_keys` in their status.
#pragma once

#include <string>
#include <vector>

#include "cli/admin/status_answers.h"

namespace inkmesh::cli {

/// A problem for each setting and each token key on which the nodes disagree. It names the smallest group of nodes first. A node that
/// does not report a setting, as one of an earlier release, is left out of that comparison.
std::vector<std::string> differing_settings(const std::vector<const NodeStatus*>& nodes);

}  // namespace inkmesh::cli
