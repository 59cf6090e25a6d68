// The commands for documents of Yjs, which are named by their rooms.
#pragma once

#include <string>

#include "cli/common/commands.h"
#include "cli/drawings/channel_io.h"

namespace inkmesh::cli {

// Each does for the document of `arguments.room` what the command with the same name does for a drawing. A copy is one
// update of Yjs.

int export_document(const ExportArguments& arguments);
/// `bytes`: of the file. Says how much of it was new, and warns if the room has deleted some of its content, or does not keep its old
/// versions.
int import_document(const DrawArguments& arguments, const std::string& bytes);
int delete_document(const DeleteArguments& arguments);

/// Throws a UsageError if the exported bytes would go to a terminal.
void require_output_for_document(const ExportArguments& arguments);

/// Throws if the drawing `arguments.channel` may have a document: it would be deleted with the drawing, and is in no copy of it.
void require_no_document(const DeleteArguments& arguments, const ChannelSession& session);

/// For commands that only drawings have: throws a UsageError if a room is named. `instead`: a sentence that says what to do.
void refuse_document(const ChannelArguments& arguments, const std::string& instead);

/// True for an update of Yjs, as export_document() writes it.
bool is_document_file(const std::string& bytes);

}  // namespace inkmesh::cli
