// What `inkmesh status` says about backups.
#pragma once

#include <vector>

#include "cli/admin/status_answers.h"
#include "cli/admin/status_verdict.h"

namespace inkmesh::cli {

/// Adds a note with the age of the last complete backup, or a problem if it is older than `inkmesh backup --warn-after` allows.
void judge_backups(const std::vector<const NodeStatus*>& members, Verdict& verdict);

}  // namespace inkmesh::cli
