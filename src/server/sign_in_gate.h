// What the server itself does for `auth.sign_in`: it leads from the bare address to the start page, and decides whether a request's user
// header comes from a trusted proxy. node/http/sign_in_routes.h has the routes.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "server/server.h"

namespace inkmesh::server {

/// A proxy guards this path, and other sites' pages must never read its answer.
inline constexpr std::string_view kSignInPath = "/sign-in";

/// True for the routes that a person calls before she has a token. They ignore the header Authorization, which may be a proxy's.
bool is_before_sign_in(std::string_view path);

/// The redirect for `/` without a board's name. Nothing for other requests.
std::optional<HttpResponse> front_door(std::string_view method, std::string_view target);

/// A request for kSignInPath.
struct SignInCaller {
  bool is_trusted_proxy = false;  ///< the other end of the TCP connection is among `trusted_proxies`
  bool has_proxy_header = false;  ///< of the PROXY protocol
  bool is_from_own_page = false;  ///< its Origin is an address of the cluster, or it has none
  std::string_view head = {};     ///< the request line and the headers, as they arrived
};

/// The user for whom the proxy vouches, or the answer that says why nobody does.
std::variant<HttpResponse, std::string> vouched_user(const SignInCaller& caller, const std::string& user_header);

}  // namespace inkmesh::server
