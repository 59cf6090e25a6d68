// Where the reader of an event stream resumes. The standard has the header Last-Event-ID for that, but polyfills put the id into the query.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/cursor.h"

namespace inkmesh::node {

/// `header`: empty if it is missing. Returns nothing if the request has no id. Throws BadRequest for an id that is no cursor.
///
/// If both have an id, the reader gets what neither has seen, because either can be the older one: a browser repeats its first URL and
/// updates the header, and a polyfill repeats its first headers and updates the URL. Within the query, the last id counts, because clients
/// append theirs. The header may list several ids, because fetch() joins the app's with the library's.
std::optional<Cursor> read_last_event_id(std::string_view header, const std::vector<std::string>& in_query);

}  // namespace inkmesh::node
