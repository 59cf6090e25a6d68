// What `inkmesh restore FOLDER URL` and `inkmesh retire` share.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "cli/backup/folder_merger.h"

namespace inkmesh::cli {

/// Shows progress, and ends the command at Ctrl-C by throwing, so that temporary files are removed. `console` must outlive the result.
ShowProgress interruptible_progress(Console& console);

/// Runs a FolderMerger, and says what it has sent. Throws std::runtime_error that says how to continue.
MergeReport merge_folder(const CallCluster& call, FolderLogs& folder, Console& console, const ShowProgress& show);

/// Runs a HistoryMerger after merge_folder(), whose report is `logs`. Returns the obstacle; empty: the cluster has the folder's history.
std::string merge_history(const CallCluster& call, FolderHistory& folder, const MergeReport& logs, Console& console,
                          const ShowProgress& show);

/// "drawing_a, drawing_b and 12 more".
std::string some_drawings(const std::set<Channel>& drawings);

}  // namespace inkmesh::cli
