// Reads where a history page or an event stream begins. All functions throw BadRequest.
#pragma once

#include "inkmesh/event.h"
#include "server/client_requests.h"
#include "server/request_input.h"
#include "server/server.h"

namespace inkmesh::node {

/// GET /channels/{channel}/strokes
HistoryRequest read_history_query(const server::HttpRequest& request, const Channel& channel,
                                  const server::QueryParameters& parameters);

/// GET /channels/{channel}/events
server::FollowEvents read_events_query(const server::HttpRequest& request, const Channel& channel,
                                       const server::QueryParameters& parameters);

}  // namespace inkmesh::node
