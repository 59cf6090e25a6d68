// The three ways to read a document's history. Each reads all of it, one page at a time.
#pragma once

#include <memory>

#include "services/histories/history_task.h"

namespace inkmesh::node {

/// Lists the newest versions before that time.
std::unique_ptr<HistoryTask> list_versions(const HistorySubject& subject, TimeUs before);
/// Answers with one Yjs update.
std::unique_ptr<HistoryTask> read_document_at(const HistorySubject& subject, TimeUs at);
/// Answers with the strokes of model/text_versions.h, unless the newest one is older than the horizon.
std::unique_ptr<HistoryTask> read_recorded_versions(const HistorySubject& subject);

}  // namespace inkmesh::node
