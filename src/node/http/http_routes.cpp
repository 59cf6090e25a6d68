#include "node/http/http_routes.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json_writer.h"
#include "base/percent_encoding.h"
#include "base/reserved_names.h"
#include "base/unicode_text.h"
#include "inkmesh/core_status.h"
#include "node/http/listing_routes.h"
#include "node/http/request_input.h"
#include "node/http/sign_in_routes.h"
#include "node/http/start_query.h"
#include "node/status/status_json.h"
#include "server/http.h"
#include "server/listing_gate.h"
#include "wire/client_codec.h"
#include "yjs/room_name.h"

namespace inkmesh::node {
namespace {

using server::Asked;
using server::FollowEvents;
using server::HttpRequest;
using server::HttpResponse;

bool is_read(std::string_view method) {
  return method == "GET" || method == "HEAD";
}

HttpResponse json_response(int status, std::string body) {
  HttpResponse response;
  response.status = status;
  response.body = std::move(body);
  return response;
}

HttpResponse refusal(ErrorCode code, std::string text) {
  SendError error;
  error.code = code;
  error.message = std::move(text);
  return response_to(error);
}

/// Nothing for a `%` without two hex digits.
std::optional<std::string> decode(std::string_view text) {
  std::string decoded;
  return append_percent_decoded(decoded, text) ? std::optional(std::move(decoded)) : std::nullopt;
}

/// Path and query of a target. A fragment, which no client should send, is dropped.
std::pair<std::string_view, std::string_view> split_target(std::string_view target) {
  target = target.substr(0, target.find('#'));
  const std::size_t mark = target.find('?');
  if (mark == std::string_view::npos) return {target, {}};
  return {target.substr(0, mark), target.substr(mark + 1)};
}

Asked<DeleteChannel> deletion_of(const Channel& drawing, const HttpRequest& request, std::string_view query) {
  check_query(query, CallKind::deletion);
  check_unused_body(request.body, CallKind::deletion);
  return DeleteChannel{request.conn, 0, drawing};
}

/// The most parts of an address: /channels/{channel}/strokes/{client}/{op}
constexpr std::size_t kPartsMax = 5;

/// An address below /channels/.
struct ChannelAddress {
  std::vector<std::string> parts;  ///< between slashes, decoded. At most one more than kPartsMax
  std::string_view query;

  const Channel& channel() const {
    return parts[1];
  }
};

/// Nothing for a path that is not valid percent-encoding.
std::optional<std::vector<std::string>> parts_of(std::string_view path) {
  std::vector<std::string> parts;
  while (!path.empty() && parts.size() <= kPartsMax) {
    path.remove_prefix(1);
    auto part = decode(path.substr(0, path.find('/')));
    if (!part) return std::nullopt;
    parts.push_back(std::move(*part));
    path.remove_prefix(std::min(path.find('/'), path.size()));
  }
  return parts;
}

// Each function reads one kind of request, of a client that has the right to it.

Asked<DeleteChannel> read_deletion(HttpRequest& request, const ChannelAddress& address) {
  return deletion_of(address.channel(), request, address.query);
}

Asked<Publish> read_publish(HttpRequest& request, const ChannelAddress& address) {
  check_query(address.query, CallKind::write);
  request.body = as_utf8(request.body);  // .NET and PowerShell send a byte order mark, or UTF-16
  auto parsed = wire::parse_http_publish(address.channel(), request.body);
  if (const auto* error = std::get_if<SendError>(&parsed)) return response_to(*error);
  check_stroke_fields(request.body);
  auto& publish = std::get<Publish>(parsed);
  auto name = access::full_name(request.access, publish.client);
  if (!name) {
    return refusal(ErrorCode::bad_message, "client must be at most 52 bytes: the node appends 12 that name the user");
  }
  publish.client = std::move(*name);
  publish.user = request.access.user_id();
  publish.conn = request.conn;
  return std::move(publish);
}

Asked<Publish> read_removal(HttpRequest& request, const ChannelAddress& address) {
  check_query(address.query, CallKind::write);
  check_unused_body(request.body, CallKind::write);
  const std::string& client = address.parts[3];
  const auto op = parse_whole_number(address.parts[4]);
  if (!valid_client(client) || !op || *op == 0) {
    return refusal(ErrorCode::bad_message,
                   "the address must end with the client and the op of a stroke, as in /strokes/ann/17");
  }
  Publish removal;
  removal.conn = request.conn;
  removal.channel = address.channel();
  removal.client = client;
  removal.op = *op;
  removal.user = request.access.user_id();
  removal.retry = true;
  removal.removes_op = true;
  return removal;
}

Asked<HistoryRequest> read_history(HttpRequest& request, const ChannelAddress& address) {
  return read_history_query(request, address.channel(), address.query);
}

Asked<FollowEvents> read_events(HttpRequest& request, const ChannelAddress& address) {
  return read_events_query(request, address.channel(), address.query);
}

/// The answer to an address that must name a file and does not. Nothing: it does.
std::optional<HttpResponse> wrong_file_name(const ChannelAddress& address) {
  const std::string& name = address.parts[3];
  const Channel channel = file_channel(address.channel(), name);
  // A peer of release 0.4.0 would take a small number, padded with zeros, for a request for the drawing's history.
  const bool is_number =
      name.find_first_not_of('0') >= kFileNameBytes - 20 && name.find_first_of("abcdef") == std::string::npos;
  if (valid_file_name(name) && !is_number && !is_document(channel)) return std::nullopt;
  return refusal(ErrorCode::bad_message, "the address must end with the SHA-256 of the file, 64 digits of 0-9 a-f");
}

/// The name determines the bytes, so no parameter could change the result.
Asked<LoadFile> read_load(HttpRequest& request, const ChannelAddress& address) {
  if (auto wrong = wrong_file_name(address)) return std::move(*wrong);
  return LoadFile{request.conn, address.channel(), address.parts[3], request.access.token == nullptr};
}

Asked<StoreFile> read_store(HttpRequest& request, const ChannelAddress& address) {
  check_query(address.query, CallKind::write);
  const bool named = address.parts.size() > 3;
  if (named) {
    if (auto wrong = wrong_file_name(address)) return std::move(*wrong);
  }
  if (request.body.empty()) return refusal(ErrorCode::bad_message, "the request has no body");
  std::string type = request.content_type.empty() ? "application/octet-stream" : request.content_type;
  if (!valid_file_type(type)) {
    return refusal(ErrorCode::bad_message, "Content-Type must be at most 100 characters without quotes");
  }
  std::string name = named ? address.parts[3] : std::string();
  return StoreFile{request.conn,    address.channel(),       std::move(name),
                   std::move(type), std::move(request.body), request.access.user_id()};
}

template <typename Request>
HttpAction as_action(Asked<Request>&& asked) {
  return std::visit([](auto&& action) { return HttpAction(std::forward<decltype(action)>(action)); }, std::move(asked));
}

/// Checks the client's right, and then reads the request. `Kept`: see HttpRequest::allow().
template <typename Kept, auto read>
HttpAction take(HttpRequest& request, const ChannelAddress& address) {
  return as_action(request.allow<Kept>(address.channel(), [&] { return read(request, address); }));
}

/// A method of the addresses with so many parts, and with this one behind the channel.
struct Route {
  std::size_t parts;
  std::string_view folder;
  std::string_view method;
  HttpAction (*take)(HttpRequest&, const ChannelAddress&);
};

constexpr Route kRoutes[] = {
    {2, "", "DELETE", take<Event, read_deletion>},          {3, "strokes", "GET", take<Event, read_history>},
    {3, "strokes", "HEAD", take<Event, read_history>},      {3, "strokes", "POST", take<Event, read_publish>},
    {5, "strokes", "DELETE", take<Event, read_removal>},    {3, "files", "POST", take<StoreFile, read_store>},
    {4, "files", "GET", take<LoadFile, read_load>},         {4, "files", "HEAD", take<LoadFile, read_load>},
    {4, "files", "PUT", take<StoreFile, read_store>},       {3, "events", "GET", take<FollowEvents, read_events>},
    {3, "events", "HEAD", take<FollowEvents, read_events>},
};

/// Nothing: there is no such address.
std::optional<HttpAction> route_channel(HttpRequest& request, const ChannelAddress& address) {
  const std::vector<std::string>& parts = address.parts;
  const Route* found = nullptr;
  std::string methods;
  for (const Route& route : kRoutes) {
    if (route.parts != parts.size() || (parts.size() > 2 && route.folder != parts[2])) continue;
    methods.append(methods.empty() ? "" : ", ").append(route.method);
    if (route.method == request.method) found = &route;
  }
  if (methods.empty()) return std::nullopt;
  if (found == nullptr) return server::wrong_method(methods);
  if (!valid_client_channel(address.channel())) {
    return refusal(ErrorCode::bad_channel, "a channel is 1 to 128 bytes of A-Z a-z 0-9 _ . : -");
  }
  return found->take(request, address);
}

// ---- documents ------------------------------------------------------------------------------------------------------

HttpResponse refusal_of_update(const yjs::Refusal& fault) {
  const std::string reason = fault.reason;
  if (fault.too_large) {
    return server::http_error(413, "the update is too large (" + reason + "): send it as several smaller updates");
  }
  return server::http_error(400, "the body is not a valid update of Yjs (" + reason +
                                     "): send the bytes that Y.encodeStateAsUpdate() returns, not JSON, base64 or "
                                     "the V2 encoding");
}

/// The rest of the path is the room, as it is for WebSockets.
HttpAction route_document(HttpRequest& request, std::string_view encoded_room, std::string_view query) {
  // The call would go to the room whose name ends before the #.
  if (server::path_of(request.target).find('#') != std::string::npos)
    throw BadRequest("a # in a room must be written as %23");
  const std::optional<std::string> room = decode(encoded_room);
  if (!room || room->empty() || room->size() > kRoomBytesMax) {
    return refusal(ErrorCode::bad_channel, "the address must end with the name of a room, of 1 to 1000 bytes");
  }
  const Channel drawing = yjs::drawing_of_room(*room);
  request.access = request.access.to_room(*room, drawing);
  const auto allow = [&](auto kept, const auto& read) {
    return as_action(request.allow<decltype(kept)>(drawing, read));
  };
  if (is_read(request.method)) {
    return allow(LoadDocument(), [&] {
      check_query(query, CallKind::read);
      return Asked<LoadDocument>(LoadDocument{request.conn, drawing, request.share, *room, request.if_none_match});
    });
  }
  if (request.method == "DELETE") {
    // The address of a stroke's removal would delete another room.
    if (encoded_room.find("/strokes/") != std::string_view::npos) {
      return refusal(
          ErrorCode::bad_message,
          "edits of a document are not removed one by one: delete the text in an editor, or the whole document with "
          "DELETE /documents/ROOM. In the name of a room, write %2F for each slash");
    }
    return allow(Event(), [&] { return deletion_of(drawing, request, query); });
  }
  if (request.method != "POST") return server::wrong_method("GET, HEAD, POST, DELETE");
  return allow(StoreDocument(), [&]() -> Asked<StoreDocument> {
    check_query(query, CallKind::document_update);
    auto checked = CheckedUpdate::check(request.body);
    if (const auto* const fault = std::get_if<yjs::Refusal>(&checked)) {
      return refusal_of_update(*fault);
    }
    // Yjs would ignore them, but "saved" must not be the answer to several updates of which one is stored.
    const std::size_t end = request.body.size() - std::get<CheckedUpdatePtr>(checked)->outline.trailing_bytes;
    if (request.body.find_first_not_of(std::string_view("\0\r\n ", 4), end) != std::string::npos) {
      return refusal(ErrorCode::bad_message,
                     "the body continues after its Yjs update: send one update in each request, or join them with "
                     "Y.mergeUpdates()");
    }
    return StoreDocument{
        request.conn,  drawing, std::move(std::get<CheckedUpdatePtr>(checked)), request.access.user_id(),
        request.share, *room};
  });
}

// ---- reports --------------------------------------------------------------------------------------------------------

struct ReportRoute {
  std::string_view path;
  std::string_view method;  ///< GET stands for HEAD, too
  Right right;              ///< on all channels
  Report report;
  std::optional<Report> without_right;  ///< nothing: the request is refused
};

constexpr ReportRoute kReportRoutes[] = {
    {"/readyz", "GET", Right::none, Report::ready, std::nullopt},
    {"/metrics", "GET", Right::admin, Report::metrics, std::nullopt},
    {"/status", "GET", Right::admin, Report::status, Report::nodes},
    {"/verify", "GET", Right::admin, Report::verify, std::nullopt},
    {"/verify", "POST", Right::admin, Report::begin_verify, std::nullopt},
    {"/give-up", "POST", Right::admin, Report::give_up, std::nullopt},
};

Report read_report(Report report, const HttpRequest& request, std::string_view query) {
  // The other reports change no data. Load balancers and scrapers add parameters of their own.
  if (report != Report::give_up) return report;
  static_cast<void>(QueryParameters(query, {"nodes"}, CallKind::write));
  check_unused_body(request.body, CallKind::write);
  return report;
}

HttpAction route_report(const HttpRequest& request, std::string_view path, std::string_view query) {
  std::string methods;
  for (const ReportRoute& route : kReportRoutes) {
    if (route.path != path) continue;
    const bool reads = route.method == "GET";
    methods.append(methods.empty() ? "" : ", ").append(reads ? "GET, HEAD" : route.method);
    if (reads ? !is_read(request.method) : route.method != request.method) continue;
    if (route.right == Right::none || request.access.may(route.right, {}))
      return read_report(route.report, request, query);
    // Also with `node`: `inkmesh status` learns from this answer which node behind a balancer has refused its token.
    if (route.without_right) return *route.without_right;
    return request.denied(reads ? "read" : "begin", path);
  }
  return methods.empty() ? server::http_error(404, "there is nothing at this address") : server::wrong_method(methods);
}

/// Throws BadRequest.
HttpAction route_by_path(HttpRequest& request) {
  const auto [path, query] = split_target(request.target);
  constexpr std::string_view channels = "/channels/";
  if (path.substr(0, channels.size()) == channels) {
    auto parts = parts_of(path);
    if (!parts) return refusal(ErrorCode::bad_channel, "the channel is not valid percent-encoding");
    if (auto action = route_channel(request, {std::move(*parts), query})) return std::move(*action);
  }
  constexpr std::string_view documents = "/documents/";
  if (path.substr(0, documents.size()) == documents)
    return route_document(request, path.substr(documents.size()), query);
  if (server::is_listing_path(path)) return as_action(read_listing(request, path, query));
  if (path == "/revocations") {
    check_query(query, CallKind::write);
    return as_action(read_revocation(request));
  }
  if (auto answer = route_sign_in(request, path, query)) return as_action(std::move(*answer));
  return route_report(request, path, query);
}

}  // namespace

HttpAction route(HttpRequest&& request) {
  try {
    return route_by_path(request);
  } catch (const BadRequest& error) {
    return server::http_error(400, error.what());
  }
}

std::variant<HttpResponse, GiveUpNodes> read_give_up(std::string_view target, const CoreStatus& core) {
  const std::string names = server::parameter_of(target, "nodes");
  GiveUpNodes event;
  for (std::size_t at = 0; at <= names.size();) {
    const NodeId& node = event.nodes.emplace_back(names.substr(at, names.find(',', at) - at));
    at += node.size() + 1;
    if (!valid_node_id(node))
      return refusal(ErrorCode::bad_message, "name the lost nodes, as in /give-up?nodes=ws4,ws5");
    const std::vector<NodeId>& missing = core.list_change.missing;
    const auto is_it = [&node](const GivenUpNode& one) { return one.node == node; };
    if (std::count(missing.begin(), missing.end(), node) != 0 ||
        std::any_of(core.given_up.begin(), core.given_up.end(), is_it))
      continue;
    return server::http_error(
        409, core.self + " does not wait for " + node +
                 ". A node can be given up when it is down, and the other nodes have a cluster file without it");
  }
  return event;
}

HttpResponse response_to(const SendDeleted& deleted) {
  JsonWriter json;
  return json_response(
      200, json.begin_object().member("channel", deleted.channel).member("deleted", true).end_object().take());
}

HttpResponse response_to(const SendAck& ack) {
  JsonWriter json;
  if (ack.removed) {
    return json_response(
        200, json.begin_object().member("channel", ack.channel).member("removed", true).end_object().take());
  }
  json.begin_object()
      .member("channel", ack.channel)
      .member("origin", ack.origin)
      .member("seq", ack.seq)
      .member("ts", ack.ts)
      .member("copies", ack.copies);
  if (ack.duplicate) json.member("duplicate", true);
  return json_response(201, json.end_object().take());
}

HttpResponse response_to(const SendError& error) {
  SendError without_id = error;
  without_id.id.reset();
  HttpResponse response = json_response(wire::http_status_of(error.code), wire::encode(without_id));
  if (error.retry_ms > 0) {
    response.headers.emplace_back("Retry-After", std::to_string((error.retry_ms + 999) / 1000));
  }
  return response;
}

HttpResponse response_to(const HistoryPage& page) {
  return json_response(200, wire::encode(page));
}

HttpResponse readiness(const CoreStatus& core) {
  return json_response(core.ready ? 200 : 503, ready_json(core));
}

}  // namespace inkmesh::node
