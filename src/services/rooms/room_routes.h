// What the table of routes needs for Yjs: the WebSocket endpoints, and the handlers for whole documents (see server::ReadRequest).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "inkmesh/types.h"
#include "server/routes.h"

namespace inkmesh::server {

// In yjs_protocol.cpp.
extern const Endpoint kYjsEndpoint;
extern const Endpoint kHocuspocusEndpoint;

}  // namespace inkmesh::server

namespace inkmesh::node {

/// A posted update of Yjs for a room's document.
struct StoreDocument {
  ConnId conn = 0;
  Channel drawing;           ///< see yjs::drawing_of_room()
  SharedBytes body;          ///< not checked yet, because that takes long for a large one
  std::string user;          ///< see Stroke
  std::uint64_t share = 0;   ///< see ConnOpened
  std::string room = {};     ///< as the app names it
  bool lacks_admin = false;  ///< see Publish
};

/// The answer is the whole document as one update.
struct LoadDocument {
  ConnId conn = 0;
  Channel drawing;
  std::uint64_t share = 0;
  std::string room = {};
  std::string if_none_match = {};  ///< the request's header
  bool may_write = false;
};

/// A whole document. `complete`: false if nodes that do not answer may have more.
server::HttpResponse update_response(std::string update, bool complete);

/// See server::RouteRight::FindRoom.
std::optional<server::HttpResponse> find_room(server::HttpRequest& request, server::RouteAddress& address);

/// On the room that the pattern's `*` names, or on that room's drawing.
constexpr server::RouteRight on_room(Right right, const char* verb = nullptr) {
  return {server::RouteRight::Kind::on_room, right, verb, nullptr, find_room};
}

/// The same for a pattern's first parameter, which is a channel. If it is a room's, the right on that room counts too.
std::optional<server::HttpResponse> find_channel_or_room(server::HttpRequest& request, server::RouteAddress& address);
constexpr server::RouteRight on_channel_or_room(Right right, const char* verb) {
  return {server::RouteRight::Kind::on_channel, right, verb, nullptr, find_channel_or_room};
}

server::HttpAction read_load_document(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_store_document(server::HttpRequest& request, const server::RouteAddress& address);

}  // namespace inkmesh::node
