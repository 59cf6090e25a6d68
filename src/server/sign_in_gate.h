// What the server itself does for `auth.sign_in`: it leads from the bare address to the start page, and decides whether a request's user
// header comes from the sign-on proxy. services/tokens/sign_in_routes.h has the routes.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "access/proxy_secret.h"
#include "server/server.h"

namespace inkmesh::server {

/// The redirect for `/` without a board's name, and for an invitation whose `#` a mail program has escaped. Nothing for other requests.
std::optional<HttpResponse> front_door(std::string_view method, std::string_view target);

/// A request for the route with TokenFrom::proxy.
struct SignInCaller {
  bool is_from_own_page = false;  ///< its Origin is an address of the cluster, or it has none
  std::string_view head = {};     ///< the request line and the headers, as they arrived
  std::string_view path = {};     ///< of the route, which the proxy guards
};

/// The user for whom the proxy vouches, or the answer that says why nobody does.
std::variant<HttpResponse, std::string> vouched_user(const SignInCaller& caller, const std::string& user_header,
                                                     const access::ProxySecret& secret);

}  // namespace inkmesh::server
