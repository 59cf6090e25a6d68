// Reads where a history page or an event stream begins. All functions throw BadRequest.
#pragma once

#include <string_view>

#include "inkmesh/event.h"
#include "server/client_requests.h"
#include "server/server.h"

namespace inkmesh::node {

/// GET /channels/{channel}/strokes
HistoryRequest read_history_query(const server::HttpRequest& request, const Channel& channel, std::string_view query);

/// GET /channels/{channel}/events
server::FollowEvents read_events_query(const server::HttpRequest& request, const Channel& channel,
                                       std::string_view query);

}  // namespace inkmesh::node
