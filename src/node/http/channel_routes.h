// The handlers of the routes for a channel's strokes: see server::ReadRequest. Each turns a request into an event for the core.
#pragma once

#include "server/routes.h"

namespace inkmesh::node {

server::HttpAction read_history(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_events(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_publish(server::HttpRequest& request, const server::RouteAddress& address);
/// The address's parameters are channel, client and op.
server::HttpAction read_signal(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_removal(server::HttpRequest& request, const server::RouteAddress& address);
/// Also for a room.
server::HttpAction read_deletion(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_freeze(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_unfreeze(server::HttpRequest& request, const server::RouteAddress& address);

}  // namespace inkmesh::node
