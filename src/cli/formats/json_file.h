// Errors in the JSON and SVG files that commands read, with their lines.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace inkmesh::cli {

/// The number of the line of `text` in which `part` begins, from 1. `part` refers to `text`.
std::size_t line_number(std::string_view text, std::string_view part);

/// For a text that should be one JSON value on any number of lines. Throws UsageError if it is not:
/// `plan.excalidraw:12: not JSON: …`. `name`: of the file. `lines_before`: those of the file before the text.
void require_json(std::string_view text, const std::string& name, std::size_t lines_before = 0);

/// Throws UsageError with the line if a text has a conflict marker of a merge.
void refuse_conflict(std::string_view text, const std::string& name);

/// True for a text that begins as XML or HTML does.
bool is_markup(std::string_view text);

}  // namespace inkmesh::cli
