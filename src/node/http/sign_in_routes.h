// The routes of `auth.sign_in`: /sign-in, /sign-in/renew, /sign-out, /links and /access. No state.
#pragma once

#include <optional>
#include <string_view>

#include "node/http/revocation_calls.h"
#include "server/server.h"

namespace inkmesh::node {

/// The answer, or the revocation that resets a link. Nothing: the path is none of these. Throws BadRequest.
std::optional<server::Asked<RevocationCall>> route_sign_in(const server::HttpRequest& request, std::string_view path,
                                                           std::string_view query);

}  // namespace inkmesh::node
