#include "server/admission.h"

#include <sys/socket.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <asio/ip/tcp.hpp>

#include "base/text.h"
#include "inkmesh/problem_codes.h"
#include "server/connection.h"
#include "server/http_semantics.h"
#include "server/shard.h"
#include "server/sign_in_gate.h"
#include "server/websocket_handshake.h"

namespace inkmesh::server {
namespace {

constexpr const char* kForeignPage = "pages at this origin may not use the node: see origins";
constexpr const char* kManyOfAddress = "too many connections from this address: see limits.connections_per_address";
constexpr const char* kManyConnections = "too many connections: see limits.connections and limits.memory";

/// Methods of HTTP that some address may refuse; others are refused everywhere (RFC 9110, section 9.1).
bool is_method(std::string_view method) {
  constexpr std::string_view methods[] = {"GET",     "HEAD",  "POST",  "PUT",    "DELETE",
                                          "OPTIONS", "PATCH", "TRACE", "CONNECT"};
  return std::find(std::begin(methods), std::end(methods), method) != std::end(methods);
}

/// The headers that pages at other origins may send. Each release and extension of htmx adds some that begin with HX-, and nodes
/// read none of those.
std::string allowed_headers(const std::string& requested) {
  std::string allowed =
      "Authorization, Content-Type, If-None-Match, If-Match, If-Unmodified-Since, Cache-Control, Pragma, "
      "Last-Event-ID, X-Requested-With, Idempotency-Key";
  std::istringstream names(requested);
  for (std::string item; std::getline(names, item, ',');) {
    const std::string_view name = trim(item);
    const bool is_plain = name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
    if (is_plain && starts_with(name, "hx-")) allowed.append(", ").append(name);  // browsers ask in lower case
  }
  return allowed;
}

/// For pages that ask before they send a request with headers or a method of their own.
HttpResponse preflight_answer(const std::string& requested_headers) {
  HttpResponse answer;
  answer.status = 204;
  answer.headers = {{"Access-Control-Allow-Methods", kMethods},
                    {"Access-Control-Allow-Headers", allowed_headers(requested_headers)},
                    {"Access-Control-Max-Age", "86400"}};
  return answer;
}

/// "/healthz, /readyz and /status"
std::string paths_at_admin_address(const Routes& routes) {
  std::vector<std::string> paths;
  for (const Route& route : routes) {
    if (route.has(kAtAdminAddress) && (paths.empty() || paths.back() != route.pattern))
      paths.emplace_back(route.pattern);
  }
  if (paths.size() < 2) return joined(paths);
  return joined({paths.begin(), paths.end() - 1}) + " and " + paths.back();
}

/// The route for an OPTIONS request that is no preflight. Only at the path of a probe does the caller need no token.
Route route_for_options(const Routes& routes, const Route& asked) {
  const auto found =
      std::find_if(routes.begin(), routes.end(), [](const Route& route) { return route.has(kAnswersOptions); });
  if (found == routes.end()) return kNoRoute;
  Route route = *found;
  if (!asked.has(kProbe)) route.token = TokenFrom::header;
  return route;
}

/// A page outlives the server, so its readers hold no memory.
HttpResponse without_copy(const HttpResponse& page) {
  HttpResponse answer{page.status, page.content_type, {}, page.headers, page.may_become_304};
  answer.shared_body = SharedBytes(SharedBytes(), &page.body);
  return answer;
}

HttpResponse health(bool is_alive) {
  if (!is_alive) return http_error(503, "the node's main loop is stuck: restart the node");
  HttpResponse answer;
  answer.body = "{\"ok\":true}";
  return answer;
}

/// The remedy if a request has its token where the node does not look for it; else empty.
std::string misplaced_token(const HttpReader::Request& request) {
  const std::string& header = request.get_header("Authorization");
  const bool has_other = !header.empty() || request.get_uri().find("token=") != std::string::npos;
  return has_other && !bearer_token(header) ? ": send it in the header Authorization: Bearer TOKEN" : "";
}

/// `get_name`: getsockname or getpeername. Nothing: the connection has ended.
std::optional<IpAddress> address_of_end(int socket, int (*get_name)(int, sockaddr*, socklen_t*)) {
  asio::ip::tcp::endpoint end;
  auto size = static_cast<socklen_t>(end.capacity());
  if (get_name(socket, end.data(), &size) != 0) return std::nullopt;
  return parse_ip(end.address().to_string());
}

}  // namespace

Admission::Admission(Connection& connection, const HttpReader& reader)
    : connection_(connection), shard_(connection.shard()), reader_(reader), request_(reader.request()) {}

std::optional<HttpResponse> Admission::admit_websocket(const ClientProtocol* protocol) {
  if (auto refusal = refusal_of_version(request_)) return refusal;
  if (shard_.is_draining()) return http_error(503, kNodeStops);
  if (protocol == nullptr) return http_error(404, "WebSocket connections are made to " + shard_.paths());
  if (auto refusal = refusal_of_source()) return refusal;
  if (auto refusal = refusal_of_fields(request_, protocol->endpoint().subprotocol)) return refusal;
  if (auto refusal = refusal_of_query(reader_.route(), request_.get_uri())) return refusal;
  if (const auto reason = std::atomic_load(&shard_.shared().refusal)) return http_error(503, *reason);
  if (shard_.tokens() != nullptr && !shard_.tokens()->knows_revocations())
    return http_error(503, access::kRevocationsUnknown);
  if (!connection_.count_forwarded_address(request_.get_header("X-Forwarded-For")))
    return over_limit(429, kManyOfAddress);
  // Before the handshake is accepted, so that no accepted connection is one too many.
  if (!connection_.take_place()) return over_limit(503, kManyConnections);
  return std::nullopt;
}

std::optional<HttpResponse> Admission::admit_request(HttpRequest& asked) {
  if (!connection_.count_forwarded_address(request_.get_header("X-Forwarded-For")))
    return over_limit(429, kManyOfAddress);
  if (auto refusal = refusal_at_door()) return refusal;
  if (auto refusal = refusal_of_headers(request_, reader_.route())) return refusal;
  asked.conn = conn_as(ConnKind::http, connection_.id());
  asked.method = request_.get_method();
  asked.target = origin_form(request_.get_uri());
  asked.content_type = request_.get_header("Content-Type");
  asked.share = connection_.share();
  asked.if_none_match = request_.get_header("If-None-Match");
  asked.last_event_id = request_.get_header("Last-Event-ID");
  asked.idempotency_key = request_.get_header("Idempotency-Key");
  asked.hashes_names = *shard_.shared().settings.hashes_names;
  asked.tokens = connection_.is_admin() ? nullptr : shard_.tokens();
  asked.vouched_user.clear();
  Route route = reader_.route();
  if (asked.method == "OPTIONS") {
    if (!request_.get_header("Access-Control-Request-Method").empty())
      return preflight_answer(request_.get_header("Access-Control-Request-Headers"));
    route = route_for_options(shard_.shared().settings.routes, route);
    asked.method = route.method;
    asked.target = route.pattern;
  }
  if (auto answer = answer_by_route(route, asked)) return answer;
  asked.may_list = is_open_listing() || (asked.tokens != nullptr && asked.access.may(Right::admin, {}));
  return std::nullopt;
}

HttpResponse Admission::over_limit(int status, const char* reason) {
  shard_.stats().refused.add(1);
  return http_error(status, reason);
}

bool Admission::allows_page() const {
  const std::string& forwarded_host = request_.get_header("X-Forwarded-Host");
  return shard_.pages().allow(request_.get_header("Origin"), host_of(request_.get_uri(), request_.get_header("Host")),
                              connection_.trusts_forwarded_headers() ? forwarded_host : std::string_view());
}

/// Every request and handshake passes this check.
std::optional<HttpResponse> Admission::refusal_of_source() const {
  if (shard_.is_local_only()) return refusal_without_auth(source(), allows_page());
  if (!allows_page()) return http_refusal(403, ProblemCode::origin_refused, kForeignPage);
  return std::nullopt;
}

/// True if the request is for a listing on a cluster without `auth`.
bool Admission::is_open_listing() const {
  return shard_.tokens() == nullptr && reader_.route().right.kind == RouteRight::Kind::listing;
}

/// Takes a place for the request. Returns the refusals that depend on where it comes from, and at which address it has arrived.
std::optional<HttpResponse> Admission::refusal_at_door() {
  const Route& route = reader_.route();
  if (shard_.is_draining()) return over_limit(503, kNodeStops);
  if (!connection_.take_place() && !route.has(kProbe)) return over_limit(503, kManyConnections);
  if (auto refusal = refusal_of_source()) return refusal;
  if (!is_method(request_.get_method())) return http_error(501, "the node does not know this method");
  if (connection_.is_admin() && !route.has(kAtAdminAddress) && !is_open_listing()) {
    return http_refusal(404, ProblemCode::admin_address,
                        "this address is for operators: " + paths_at_admin_address(shard_.shared().settings.routes));
  }
  // The address is open to everybody who reaches it, but not to any page in an operator's browser.
  if (connection_.is_admin() && !request_.get_header("Origin").empty())
    return http_error(403, "pages may not use this address");
  if (const char* refusal = is_open_listing() ? refusal_of_listing(source()) : nullptr)
    return http_refusal(403, ProblemCode::listing_restricted, refusal);
  return std::nullopt;
}

/// Notes who the caller is. Returns the refusal of that, or the server's own answer. Nothing: the request is for the node.
std::optional<HttpResponse> Admission::answer_by_route(const Route& route, HttpRequest& asked) {
  if (route.endpoint() != nullptr) return upgrade_required();
  const HttpResponse* page = nullptr;
  if (route.is_answered_by(ServerAnswer::page)) {
    const bool has_start_page = asked.tokens != nullptr && asked.tokens->sign_in();
    if (auto redirect = has_start_page ? front_door(asked.method, asked.target) : std::nullopt) return redirect;
    page = find_page(asked.target, request_.get_header("Accept-Encoding"), shard_.shared().files);
    if (page == nullptr) return check_token(kNoRoute, asked);
  }
  if (route.has(kOpensClient)) {
    if (const auto reason = std::atomic_load(&shard_.shared().refusal)) return http_error(503, *reason);
  }
  if (auto refusal = route.token == TokenFrom::proxy ? check_proxy(route, asked) : std::nullopt) return refusal;
  if (auto refusal = check_token(route, asked)) return refusal;
  if (!std::holds_alternative<ServerAnswer>(route.handler)) return std::nullopt;
  if (!route.takes(asked.method)) return wrong_method(shard_.shared().settings.routes, route);
  if (auto refusal = refusal_of_query(route, asked.target)) return refusal;
  if (page != nullptr) return without_copy(*page);
  if (route.is_answered_by(ServerAnswer::welcome)) return shard_.events_protocol().welcome(asked);
  return health(shard_.shared().sink.alive());
}

/// Notes the rights of the request. Returns the refusal of its token.
std::optional<HttpResponse> Admission::check_token(const Route& route, HttpRequest& asked) {
  const access::TokenChecker* const tokens = asked.tokens.get();
  const bool needs_valid_one = route.token == TokenFrom::header || route.token == TokenFrom::header_or_query;
  std::optional<std::string> token;
  if (needs_valid_one || route.token == TokenFrom::header_if_valid)
    token = bearer_token(request_.get_header("Authorization"));
  const std::string in_query =
      route.token == TokenFrom::header_or_query ? parameter_of(asked.target, "token") : std::string();
  if (!in_query.empty()) token = in_query;
  if (token && tokens != nullptr && !tokens->knows_revocations() && !route.has(kBeforeRevocations)) {
    const auto reason = std::atomic_load(&shard_.shared().refusal);
    if (!route.has(kAnswersOptions)) return http_error(503, reason ? *reason : access::kRevocationsUnknown);
    token.reset();
  }
  auto access = access::access_with(tokens, token, wall_s());
  if (needs_valid_one) shard_.refusals().count_token(tokens, token, access);
  if (auto* allowed = std::get_if<access::Access>(&access)) {
    asked.access = std::move(*allowed);
    asked.access.is_unknown_page = shard_.is_unknown_page(request_.get_header("Origin"));
  } else if (!needs_valid_one) {
    asked.access = {nullptr, tokens->anonymous()};
  } else {
    const std::string& reason = std::get<std::string>(access);
    return http_refusal(401, token_problem(reason), reason + (in_query.empty() ? misplaced_token(request_) : ""));
  }
  return std::nullopt;
}

/// Notes for whom a proxy vouches. Returns the refusal of that.
std::optional<HttpResponse> Admission::check_proxy(const Route& route, HttpRequest& asked) {
  if (asked.tokens == nullptr || !shard_.proxy_secret() || !route.takes(asked.method)) return std::nullopt;
  const std::string& origin = request_.get_header("Origin");
  const bool is_own_page =
      origin.empty() || shard_.pages().is_own(origin, host_of(request_.get_uri(), request_.get_header("Host")),
                                              request_.get_header("X-Forwarded-Host"));
  auto user = vouched_user({is_own_page, reader_.head(), route.pattern}, asked.tokens->sign_in()->user_header,
                           *shard_.proxy_secret());
  if (auto* refusal = std::get_if<HttpResponse>(&user)) return std::move(*refusal);
  asked.vouched_user = std::get<std::string>(std::move(user));
  return std::nullopt;
}

/// The addresses are read from the socket, because Connection::address() may be a proxy's client.
RequestSource Admission::source() const {
  return {connection_.is_admin(),
          address_of_end(connection_.socket_fd(), getpeername),
          address_of_end(connection_.socket_fd(), getsockname),
          connection_.has_proxy_header(),
          request_.get_version(),
          host_of(request_.get_uri(), request_.get_header("Host")),
          [this](const char* name) { return std::string_view(request_.get_header(name)); }};
}

/// Pages elsewhere may read the answer, because it depends on nothing that only a browser knows, except behind a proxy's login.
/// A browser's cookies may pass such a login, so only the origins that the operator has listed may send them.
void Admission::allow_origin(HttpResponse& response) const {
  const std::string& origin = request_.get_header("Origin");
  if (origin.empty() || connection_.is_admin() || reader_.route().has(kNotForOtherSites) || !allows_page()) return;
  response.headers.emplace_back("Access-Control-Allow-Origin", origin);
  if (shard_.pages().may_send_credentials(origin))
    response.headers.emplace_back("Access-Control-Allow-Credentials", "true");
}

}  // namespace inkmesh::server
