// The rules of RFC 9110 and 9111 that hold for all routes: conditions and caching. The server applies them to every request
// and response, so a route only states its ETag, and its Cache-Control if it may be cached.
#pragma once

#include <optional>
#include <string>

#include "server/http_reader.h"
#include "server/server.h"

namespace inkmesh::server {

/// The error for a request with a header that would change its effect, and that no route can honour.
std::optional<HttpResponse> refusal_of_headers(const HttpReader::Request& request, const Route& route);

/// Turns the response to a successful read into 412 or 304 if the request's conditions say so (section 13.2.2).
void apply_conditions(const HttpReader::Request& request, HttpResponse& response);

/// The header lines that caches need, in addition to the response's own.
std::string cache_header_lines(const HttpResponse& response);

}  // namespace inkmesh::server
