// The opening handshake of a WebSocket (RFC 6455, section 4.2). No sockets.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/http_messages.h"
#include "server/http_reader.h"

namespace inkmesh::server {

/// True if the request wants a WebSocket, validly or not.
bool asks_for_websocket(const HttpReader::Request& request);

/// The refusal of a handshake whose method, HTTP version or WebSocket version is wrong.
std::optional<HttpResponse> refusal_of_version(const HttpReader::Request& request);
/// The refusal of a handshake that has a body, a malformed key, or subprotocols of which none is `subprotocol`.
std::optional<HttpResponse> refusal_of_fields(const HttpReader::Request& request, std::string_view subprotocol);

struct AcceptedHandshake {
  std::string answer;       ///< the whole response with status 101
  bool compressed = false;  ///< both sides may send compressed messages
};

/// For a request that the two functions above do not refuse.
AcceptedHandshake accept_handshake(const HttpReader::Request& request, const std::string& subprotocol);

}  // namespace inkmesh::server
