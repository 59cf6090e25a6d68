// What `inkmesh restore FOLDER URL` and `inkmesh retire` share.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "cli/backup/folder_merger.h"

namespace inkmesh::cli {

/// Shows progress, and ends the command at Ctrl-C by throwing, so that temporary files are removed. `console` must outlive the result.
ShowProgress interruptible_progress(Console& console);

/// Warns of the nodes that cannot take part in a merge because of their release. Returns older_nodes().
std::string name_older_nodes(const std::string& url, const std::string& token, Console& console);

/// Runs a FolderMerger, and says what it has sent. Throws std::runtime_error that says how to continue. `older`: from name_older_nodes().
/// The merge may succeed without these nodes, but it does not wait for them.
MergeReport merge_folder(const CallCluster& call, FolderLogs& folder, Console& console, const ShowProgress& show,
                         const std::string& older);

/// Runs a HistoryMerger after merge_folder(), whose report is `logs`. Returns the obstacle; empty: the cluster has the folder's history.
/// `older`: see nodes_without_history().
std::string merge_history(const CallCluster& call, FolderHistory& folder, const MergeReport& logs, Console& console,
                          const ShowProgress& show, const std::string& older);

/// "drawing_a, drawing_b and 12 more". The set has at most MergeReport::kNamesMax names.
std::string some_drawings(const std::set<Channel>& drawings);

}  // namespace inkmesh::cli
