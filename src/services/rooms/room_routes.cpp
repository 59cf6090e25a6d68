#include "services/rooms/room_routes.h"

#include <memory>
#include <string_view>
#include <utility>

#include "base/percent_encoding.h"
#include "base/reserved_names.h"
#include "base/room_escape.h"
#include "server/http.h"
#include "services/yjs/room_name.h"

namespace inkmesh::node {

server::HttpResponse update_response(std::string update, bool complete) {
  server::HttpResponse response;
  response.content_type = "application/octet-stream";
  response.headers = {{"X-Content-Type-Options", "nosniff"},
                      {"Inkmesh-Complete", complete ? "true" : "false"},
                      {"Access-Control-Expose-Headers", "Inkmesh-Complete, ETag"}};
  response.may_become_304 = false;  // that is decided before a document is loaded
  response.body = std::move(update);
  return response;
}

std::optional<server::HttpResponse> find_room(server::HttpRequest& request, server::RouteAddress& address) {
  // The call would go to the room whose name ends before the #.
  if (server::path_of(request.target).find('#') != std::string::npos)
    return server::http_error(400, "a # in a room must be written as %23");
  if (!append_percent_decoded(address.room, address.rest) || address.room.empty() ||
      address.room.size() > kRoomBytesMax) {
    return server::http_error(ErrorCode::bad_channel,
                              "the address must end with the name of a room, of 1 to 1000 bytes");
  }
  // The address of a stroke's removal would delete another room.
  if (request.method == "DELETE" && address.rest.find("/strokes/") != std::string_view::npos) {
    return server::http_error(
        400,
        "edits of a document are not removed one by one: delete the text in an editor, or the whole document with "
        "DELETE /documents/ROOM. In the name of a room, write %2F for each slash");
  }
  address.drawing = yjs::drawing_of_room(address.room);
  request.access = request.access.to_room(address.room, address.drawing);
  return std::nullopt;
}

std::optional<server::HttpResponse> find_channel_or_room(server::HttpRequest& request, server::RouteAddress& address) {
  const Channel& channel = address.parameters.at(0);
  const std::optional<std::string> room = room_in(channel);
  if (room && yjs::drawing_of_room(*room) == channel) request.access = request.access.to_room(*room, channel);
  return std::nullopt;
}

server::HttpAction read_load_document(server::HttpRequest& request, const server::RouteAddress& address) {
  return server::ServiceRequest::of(LoadDocument{request.conn, address.drawing, request.share, address.room,
                                                 request.if_none_match,
                                                 request.access.may(Right::write, address.drawing)});
}

server::HttpAction read_store_document(server::HttpRequest& request, const server::RouteAddress& address) {
  auto body = std::make_shared<const std::string>(std::move(request.body));
  return server::ServiceRequest::of(StoreDocument{request.conn, address.drawing, std::move(body),
                                                  request.access.user_id(), request.share, address.room,
                                                  !request.access.may(Right::admin, address.drawing)});
}

}  // namespace inkmesh::node
