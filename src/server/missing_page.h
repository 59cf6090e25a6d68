// The page that a person gets for a mistyped address, in place of an error in JSON.
#pragma once

#include <string_view>

#include "server/server.h"

namespace inkmesh::server {

/// True if a browser wants to show the answer. `accept`: the header. Java's default also begins with text/html, and is no such case.
bool asks_for_page(std::string_view accept);

/// `status`: 404, or 401 where a node without a token does not tell which addresses exist. `path`: of the request. The page's link is
/// relative, because a proxy may serve the node below a path.
HttpResponse missing_page(int status, std::string_view path);

}  // namespace inkmesh::server
