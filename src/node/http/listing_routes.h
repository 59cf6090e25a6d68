// GET /changes, /channels, /documents and /connections, and POST /backup: their requests and their answers. No state.
#pragma once

#include <string_view>

#include "server/server.h"
#include "surveys/surveys.h"

namespace inkmesh::node {

/// `path`: one for which server::is_listing_path() holds. Checks the caller's right.
/// Throws BadRequest.
server::Asked<surveys::Request> read_listing(const server::HttpRequest& request, std::string_view path,
                                             std::string_view query);

server::HttpResponse response_to(const surveys::Result& result);
/// For a request that Surveys::begin() has refused.
server::HttpResponse too_many_listings();

}  // namespace inkmesh::node
