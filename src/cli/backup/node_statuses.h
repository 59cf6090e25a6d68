// What `backup`, `restore` and `retire` learn from the nodes' /status, because the answers to their own questions do not have it.
#pragma once

#include <string>
#include <vector>

#include "cli/admin/status_answers.h"

namespace inkmesh::cli {

using NodeStatuses = std::vector<NodeStatus>;

/// Of the nodes that answer. None if `url` gives no status: the command's own requests then say what is wrong, or work all the same.
NodeStatuses ask_statuses(const std::string& url, const std::string& token);

/// "ws2, ws3 run a release before 0.5.0". Empty if no node does. Such nodes take no strokes from a folder, and notice no lost disks.
std::string older_nodes(const NodeStatuses& statuses);
/// "ws2 runs a release before 1.0.0". Empty if no node does. Such nodes take no history of erased strokes.
std::string nodes_without_history(const NodeStatuses& statuses);

}  // namespace inkmesh::cli
