// Other people's text, such as the names of rooms and users, in a form that cannot control a terminal or reorder a line.
#pragma once

#include <string>
#include <string_view>

namespace inkmesh::cli {

/// Writes control characters, bidirectional controls and invisible separators as `\u001b`, and a backslash as `\\`. A byte that is
/// not UTF-8 becomes '?'.
std::string printable(std::string_view text);

/// The same JSON value on one line, with these characters as escapes. `json` must be valid.
std::string printable_json(std::string_view json);

}  // namespace inkmesh::cli
