#include "services/histories/history_routes.h"

#include <utility>

#include "model/timestamp_unit.h"
#include "server/http.h"

namespace inkmesh::node {

server::HttpAction read_document_history(server::HttpRequest& request, const server::RouteAddress& address) {
  using Kind = HistoryCall::Kind;
  const server::QueryParameters& query = address.query;
  if (int{query.has("at")} + int{query.has("before")} + int{query.has("recorded")} > 1)
    throw server::BadRequest("give at most one of at, before and recorded");
  if (query.has("recorded") && query.text("recorded") != "1") throw server::BadRequest("recorded must be 1");
  const Kind kind = query.has("at") ? Kind::document : query.has("recorded") ? Kind::recorded : Kind::versions;
  HistoryCall call{kind, address.drawing, request.conn, request.share, address.room};
  if (const std::string name = query.has("at") ? "at" : "before"; query.has(name)) {
    const auto ts = server::parse_whole_number(query.text(name));
    if (!ts || looks_like_seconds_or_ms(*ts))
      throw server::BadRequest(name + " must be a time in microseconds since 1970, such as the ts of a version");
    call.ts = *ts;
  }
  return server::ServiceRequest::of(std::move(call));
}

server::HttpAction read_history_erasure(server::HttpRequest& request, const server::RouteAddress& address) {
  return server::ServiceRequest::of(HistoryCall{HistoryCall::Kind::erasure, address.drawing, request.conn,
                                                request.share, address.room, 0, request.access.user_id(),
                                                request.access.caller()});
}

}  // namespace inkmesh::node
