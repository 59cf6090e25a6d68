// The handlers of the routes for `auth.sign_in`: see server::ReadRequest.
#pragma once

#include "server/routes.h"

namespace inkmesh::node {

server::HttpAction tell_access(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction return_from_login(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction return_from_logout(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction sign_in_by_proxy(server::HttpRequest& request, const server::RouteAddress& address);
/// The result may be a CodeWanted.
server::HttpAction open_code(server::HttpRequest& request, const server::RouteAddress& address);
// These three need a route whose right is signed_in().
server::HttpAction renew_sign_in(server::HttpRequest& request, const server::RouteAddress& address);
/// The result may be a RevocationCall.
server::HttpAction make_link(server::HttpRequest& request, const server::RouteAddress& address);
/// The result may be a SignalSent.
server::HttpAction show_code(server::HttpRequest& request, const server::RouteAddress& address);

}  // namespace inkmesh::node
