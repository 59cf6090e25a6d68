// Tells an application's servers from people's devices, because a server publishes for many people over one WebSocket.
//
// This is no authentication. A program in the private network can always pass for a back end, so ClientProtocol::publish_rate() bounds
// what an address gains by that. Pages and clients from the internet cannot, unless a proxy hides their address.
#pragma once

#include <functional>
#include <string_view>

#include "server/http.h"

namespace inkmesh::server {

/// True if a handshake is not from a web page, and every address on its way is private. `address`: the client's, as far as the node
/// knows it. `header` returns a header of the handshake; empty: it is missing.
bool is_back_end(const IpAddress& address, const std::function<std::string_view(const char*)>& header);

}  // namespace inkmesh::server
