// The JSON of the change feed, of lists and of connections. docs/apps/back_ends.md describes it.
#pragma once

#include <string>
#include <vector>

#include "base/json_writer.h"
#include "inkmesh/survey.h"
#include "services/surveys/survey_pages.h"

namespace inkmesh::surveys {

/// Writes an array of entries.
void write_entries(JsonWriter& json, const std::vector<DrawingEntry>& entries);

/// The body of an answer.
std::string to_json(const Page& page, bool complete);

}  // namespace inkmesh::surveys
