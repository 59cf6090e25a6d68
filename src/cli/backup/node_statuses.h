// What `inkmesh restore` learns from the nodes' /status, because the answers to its own questions do not have it.
#pragma once

#include <string>
#include <vector>

#include "cli/admin/status_answers.h"

namespace inkmesh::cli {

using NodeStatuses = std::vector<NodeStatus>;

/// Of the nodes that answer. None if `url` gives no status: the command's own requests then say what is wrong, or work all the same.
NodeStatuses ask_statuses(const std::string& url, const std::string& token);

}  // namespace inkmesh::cli
