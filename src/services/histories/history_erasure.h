// Removes a document's history permanently.
#pragma once

#include <memory>
#include <string>

#include "services/histories/history_task.h"

namespace inkmesh::node {

/// Publishes the whole document without its deleted content, as one merge that permanently removes all strokes that it has read. Edits
/// that arrive meanwhile are not among those, so they stay. The versions of model/text_versions.h are removed too.
/// `name`: see yjs::to_stroke_data(). `user`, `caller`: see Publish.
std::unique_ptr<HistoryTask> erase_history(const HistorySubject& subject, std::string name, std::string user,
                                           std::string caller);

/// Removes the versions of model/text_versions.h if the newest one is older than the horizon.
std::unique_ptr<HistoryTask> expire_recorded_versions(const HistorySubject& subject);

}  // namespace inkmesh::node
