// The file in which `inkmesh changes` keeps its place: {"prefix":"drawing_","cursor":{"ws1~5k2m9x1q":4711}}
#pragma once

#include <string>

namespace inkmesh::cli {

/// The cursor as JSON; `{}` if the file is missing or empty. Throws UsageError if it cannot be read, has other content, or was
/// written with another prefix: its cursor is past changes that this prefix selects.
std::string load_cursor(const std::string& path, const std::string& prefix);

/// Replaces the file, so that a kill or a power cut leaves the old cursor or the new one. Throws std::runtime_error.
void save_cursor(const std::string& path, const std::string& prefix, const std::string& cursor);

}  // namespace inkmesh::cli
