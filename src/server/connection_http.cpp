// The HTTP requests of a connection.
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>

#include "base/text.h"
#include "inkmesh/problem_codes.h"
#include "server/connection.h"
#include "server/http_semantics.h"
#include "server/http_syntax.h"
#include "server/limits.h"
#include "server/listing_gate.h"
#include "server/missing_page.h"
#include "server/shard.h"
#include "server/sign_in_gate.h"

namespace inkmesh::server {
namespace {

/// A longer body is sent after its head, and not copied behind it.
constexpr std::size_t kCopiedBodyBytesMax = std::size_t{1} << 20;

constexpr const char* kMethods = "GET, HEAD, POST, PUT, DELETE, OPTIONS";

/// Methods of HTTP that some address may refuse; others are refused everywhere (RFC 9110, section 9.1).
bool is_method(std::string_view method) {
  constexpr std::string_view methods[] = {"GET",     "HEAD",  "POST",  "PUT",    "DELETE",
                                          "OPTIONS", "PATCH", "TRACE", "CONNECT"};
  return std::find(std::begin(methods), std::end(methods), method) != std::end(methods);
}

bool only_reads(std::string_view method) {
  return method == "GET" || method == "HEAD" || method == "OPTIONS";
}

/// For pages that ask before they send a request with headers or a method of their own.
HttpResponse preflight_answer() {
  HttpResponse answer;
  answer.status = 204;
  answer.headers = {
      {"Access-Control-Allow-Methods", kMethods},
      {"Access-Control-Allow-Headers",
       "Authorization, Content-Type, If-None-Match, If-Match, If-Unmodified-Since, Cache-Control, Pragma, "
       "Last-Event-ID, X-Requested-With, Idempotency-Key, "
       "HX-Request, HX-Trigger, HX-Trigger-Name, HX-Target, HX-Current-URL, HX-Boosted, HX-Prompt"},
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

HttpResponse healthy() {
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

/// True if a person has opened an address at which the node has nothing for them.
bool is_mistyped(const HttpReader::Request& request, int status) {
  return (status == 404 || status == 401) && request.get_method() == "GET" &&
         asks_for_page(request.get_header("Accept"));
}

/// Histories, metrics and the like. Images are compressed already.
bool is_compressible(const HttpResponse& response) {
  const std::string_view type = response.content_type;
  const bool text =
      equal_in_any_case(type.substr(0, 16), "application/json") || equal_in_any_case(type.substr(0, 5), "text/");
  return text && response.body.size() >= kCompressedBytesMin && response.body.size() <= kCompressedBodyBytesMax;
}

void compress(HttpResponse& response, Deflater& deflater) {
  auto body = deflater.gzip(response.body);
  if (!body) return;
  response.body = std::move(*body);
  response.headers.emplace_back("Content-Encoding", "gzip");
}

}  // namespace

void Connection::read_request() {
  std::string& buffer = http_->buffer;
  buffer.resize(std::clamp(http_->reader.body_left() + http_->reader.cursor_bytes(), kReadBytes, kBodyReadBytes));
  async_read_at_least(1, buffer.data(), buffer.size(), [this](const std::error_code& error, std::size_t size) {
    if (error) return websocket_->terminate(error);
    guarded([&] { on_request_read(size); });
  });
}

void Connection::on_request_read(std::size_t size) {
  if (idle()) {
    phase_since_ms_ = monotonic_ms();
    check_again(phase_since_ms_ + kHandshakeMs);
  }
  http_->reader.set_limits(shard_->shared_.settings.routes, shard_->limits_.document_message_bytes);
  http_->reader.read({http_->buffer.data(), size});
  continue_request();
}

void Connection::continue_request() {
  const HttpReader& reader = http_->reader;
  const HttpReader::State state = reader.state();
  // A complete head has its cursor three times: as it arrived, parsed, and in the request to the node.
  const std::size_t cursor_bytes = (state == HttpReader::State::head ? 1 : 3) * reader.cursor_bytes();
  const auto refuse = [this] {
    respond(http_error(503,
                       "this request, with other unfinished requests of your address, does not fit into free memory. "
                       "If it also fails alone, split it or raise limits.memory"));
  };
  if (state == HttpReader::State::head) return hold_bytes(cursor_bytes) ? read_request() : refuse();
  // The head may name another address, for which the bytes count from now on.
  if (phase_ == Phase::handshake) hold_bytes(0);
  if (state == HttpReader::State::complete && websocketpp::processor::is_websocket_handshake(reader.request())) {
    return start_websocket();
  }
  if (phase_ == Phase::handshake) {
    if (auto answer = begin_request()) return respond(std::move(*answer));
  }
  if (state == HttpReader::State::refused) return respond(reader.refusal());
  if (!hold_bytes(cursor_bytes + reader.body_bytes())) return refuse();
  state == HttpReader::State::complete ? ask_node() : read_request();
}

/// The head of a request is complete. Returns the answer that needs neither its body nor the node.
std::optional<HttpResponse> Connection::begin_request() {
  set_phase(Phase::receiving);
  check_again(phase_since_ms_ + kHttpReadMs);
  const HttpReader& reader = http_->reader;
  const HttpReader::Request& request = reader.request();
  http_->head_only = request.get_method() == "HEAD";
  if (reader.state() == HttpReader::State::refused) return reader.refusal();
  http_->keep = keeps_connection(request);
  // Nobody would get the answer.
  if (writing_ended() && only_reads(request.get_method())) return HttpResponse();
  if (!count_forwarded_address(request)) {
    shard_->stats_.refused.add(1);
    return http_error(429, kManyOfAddress);
  }
  if (auto refusal = refusal_at_door()) return refusal;
  if (auto refusal = refusal_of_headers(request, reader.route())) return refusal;
  HttpRequest& asked = http_->asked;
  asked.conn = conn_as(ConnKind::http, id());
  asked.method = request.get_method();
  asked.target = origin_form(request.get_uri());
  asked.content_type = request.get_header("Content-Type");
  asked.share = client_.share;
  asked.if_none_match = request.get_header("If-None-Match");
  asked.last_event_id = request.get_header("Last-Event-ID");
  asked.idempotency_key = request.get_header("Idempotency-Key");
  asked.tokens = admin_ ? nullptr : shard_->tokens_;
  asked.vouched_user.clear();
  Route route = reader.route();
  if (asked.method == "OPTIONS") {
    if (!request.get_header("Access-Control-Request-Method").empty()) return preflight_answer();
    route = route_for_options(shard_->shared_.settings.routes, route);
    asked.method = route.method;
    asked.target = route.pattern;
  }
  if (auto answer = answer_by_route(route)) return answer;
  asked.may_list = is_open_listing() || (asked.tokens != nullptr && asked.access.may(Right::admin, {}));
  if (reader.state() == HttpReader::State::body && awaits_continue(request)) {
    constexpr std::string_view answer = "HTTP/1.1 100 Continue\r\n\r\n";
    const iovec part{const_cast<char*>(answer.data()), answer.size()};
    static_cast<void>(send_now(&part, 1));
  }
  return std::nullopt;
}

/// True if the request is for a listing on a cluster without `auth`.
bool Connection::is_open_listing() const {
  return shard_->tokens_ == nullptr && http_->reader.route().right.kind == RouteRight::Kind::listing;
}

/// Takes a place for the request. Returns the refusals that depend on where it comes from, and at which address it has arrived.
std::optional<HttpResponse> Connection::refusal_at_door() {
  const HttpReader::Request& request = http_->reader.request();
  const Route& route = http_->reader.route();
  if (shard_->draining_ || (!take_place() && !route.has(kProbe))) {
    shard_->stats_.refused.add(1);
    return http_error(503, shard_->draining_ ? "the node is stopping" : kManyConnections);
  }
  if (!allows_page(request)) return http_error(403, kForeignPage);
  if (!is_method(request.get_method())) return http_error(501, "the node does not know this method");
  if (admin_ && !route.has(kAtAdminAddress) && !is_open_listing()) {
    return http_refusal(404, ProblemCode::admin_address,
                        "this address is for operators: " + paths_at_admin_address(shard_->shared_.settings.routes));
  }
  // The address is open to everybody who reaches it, but not to any page in an operator's browser.
  if (admin_ && !request.get_header("Origin").empty()) return http_error(403, "pages may not use this address");
  if (const char* refusal = is_open_listing() ? refusal_of_listing(listing_caller()) : nullptr)
    return http_refusal(403, ProblemCode::listing_restricted, refusal);
  return std::nullopt;
}

/// Notes who the caller is. Returns the refusal of that, or the server's own answer. Nothing: the request is for the node.
std::optional<HttpResponse> Connection::answer_by_route(const Route& route) {
  const HttpRequest& asked = http_->asked;
  if (route.endpoint() != nullptr) return upgrade_required();
  const HttpResponse* page = nullptr;
  if (route.is_answered_by(ServerAnswer::page)) {
    const bool has_start_page = asked.tokens != nullptr && asked.tokens->sign_in();
    if (auto redirect = has_start_page ? front_door(asked.method, asked.target) : std::nullopt) return redirect;
    page = find_page(asked.target, http_->reader.request().get_header("Accept-Encoding"), shard_->shared_.files);
    if (page == nullptr) return check_token(kNoRoute);
  }
  if (route.has(kOpensClient)) {
    if (const auto reason = std::atomic_load(&shard_->shared_.refusal)) return http_error(503, *reason);
  }
  if (auto refusal = route.token == TokenFrom::proxy ? check_proxy(route) : std::nullopt) return refusal;
  if (auto refusal = check_token(route)) return refusal;
  if (!std::holds_alternative<ServerAnswer>(route.handler)) return std::nullopt;
  if (!route.takes(asked.method)) return wrong_method(shard_->shared_.settings.routes, route);
  if (page != nullptr) return *page;
  return route.is_answered_by(ServerAnswer::welcome) ? shard_->events_protocol_->welcome(asked) : healthy();
}

/// Notes the rights of the request. Returns the refusal of its token.
std::optional<HttpResponse> Connection::check_token(const Route& route) {
  const HttpReader::Request& request = http_->reader.request();
  HttpRequest& asked = http_->asked;
  const access::TokenChecker* const tokens = asked.tokens.get();
  const bool needs_valid_one = route.token == TokenFrom::header || route.token == TokenFrom::header_or_query;
  std::optional<std::string> token;
  if (needs_valid_one || route.token == TokenFrom::header_if_valid)
    token = bearer_token(request.get_header("Authorization"));
  const std::string in_query =
      route.token == TokenFrom::header_or_query ? parameter_of(asked.target, "token") : std::string();
  if (!in_query.empty()) token = in_query;
  if (token && tokens != nullptr && !tokens->knows_revocations() && !route.has(kBeforeRevocations)) {
    const auto reason = std::atomic_load(&shard_->shared_.refusal);
    if (!route.has(kAnswersOptions)) return http_error(503, reason ? *reason : access::kRevocationsUnknown);
    token.reset();
  }
  auto access = access::access_with(tokens, token, wall_s());
  if (auto* allowed = std::get_if<access::Access>(&access)) {
    asked.access = std::move(*allowed);
  } else if (!needs_valid_one) {
    asked.access = {nullptr, tokens->anonymous()};
  } else {
    return http_error(401, std::get<std::string>(access) + (in_query.empty() ? misplaced_token(request) : ""));
  }
  return std::nullopt;
}

/// Notes for whom a proxy vouches. Returns the refusal of that.
std::optional<HttpResponse> Connection::check_proxy(const Route& route) {
  HttpRequest& asked = http_->asked;
  if (asked.tokens == nullptr || !asked.tokens->sign_in() || !route.takes(asked.method)) return std::nullopt;
  const std::string& user_header = asked.tokens->sign_in()->user_header;
  if (user_header.empty()) return std::nullopt;
  const HttpReader::Request& request = http_->reader.request();
  const std::optional<IpAddress> peer = address_of_end(socket_fd(), getpeername);
  const std::string& origin = request.get_header("Origin");
  const bool is_own_page =
      origin.empty() || shard_->pages_.is_own(origin, host_of(request.get_uri(), request.get_header("Host")),
                                              request.get_header("X-Forwarded-Host"));
  auto user = vouched_user(
      {peer && shard_->proxies_.contains(*peer), has_proxy_header_, is_own_page, http_->reader.head(), route.pattern},
      user_header);
  if (auto* refusal = std::get_if<HttpResponse>(&user)) return std::move(*refusal);
  asked.vouched_user = std::get<std::string>(std::move(user));
  return std::nullopt;
}

/// Valid until the next request is read. The addresses are read from the socket, because `address_` may be a proxy's client.
ListingCaller Connection::listing_caller() {
  const HttpReader::Request& request = http_->reader.request();
  return {admin_,
          address_of_end(socket_fd(), getpeername),
          address_of_end(socket_fd(), getsockname),
          has_proxy_header_,
          request.get_version(),
          host_of(request.get_uri(), request.get_header("Host")),
          [&request](const char* name) { return std::string_view(request.get_header(name)); }};
}

void Connection::ask_node() {
  // The token was checked with the head, and a body can take minutes.
  const access::TokenPtr& token = http_->asked.access.token;
  http_->asked.now_s = wall_s();
  if (token != nullptr && shard_->tokens_ != nullptr && shard_->tokens_->is_revoked(*token, http_->asked.now_s))
    return respond(http_error(401, access::kRevoked));
  set_phase(Phase::waiting);
  check_again(answer_due_ms());
  http_->asked.body = http_->reader.take_body();
  shard_->throttle_.charge(client_.share, http_->asked.body.size(), phase_since_ms_);
  const bool taken = shard_->shared_.sink.http(std::move(http_->asked));
  if (!taken) respond(http_error(503, "the node is overloaded"));
}

MonotonicMs Connection::answer_due_ms() const {
  const bool loads_document = http_->reader.route().has(kLoadsDocument);
  return phase_since_ms_ + kHttpAnswerMs + (loads_document ? shard_->limits_.document_bytes / kLoadBytesPerMs : 0);
}

/// The node's late answer must not be taken for that of the next request. A client that is still there sends that request again on
/// a new connection. For one that has gone, the connection continues under a new id.
void Connection::answer_for_late_node() {
  leave_events();
  if (input_is_complete()) {
    client_.conn = shard_->renumber(*this);
  } else {
    http_->keep = false;
  }
  const std::string seconds = std::to_string((answer_due_ms() - phase_since_ms_) / 1'000);
  respond(http_error(
      503, "no result within " + seconds + " s, perhaps because other nodes are down: send the same request again"));
}

void Connection::answer(HttpResponse&& response) {
  if (phase_ != Phase::waiting) return;
  hold_answer(response);
  if (!is_compressible(response)) return respond(std::move(response));
  if (!accepts_gzip(http_->reader.request().get_header("Accept-Encoding"))) return respond(std::move(response));
  const auto kept = std::make_shared<HttpResponse>(std::move(response));
  const bool taken = shard_->shared_.compression.run(
      client_.share, [this, keep = get_shared(), kept, asked = id()](Deflater* deflater) mutable {
        if (deflater != nullptr) compress(*kept, *deflater);
        // The last reference must not end on this thread.
        asio::post(shard_->io_, [this, keep = std::move(keep), kept, asked] {
          if (phase_ == Phase::waiting && id() == asked) respond(std::move(*kept));
        });
      });
  if (!taken) respond(std::move(*kept));
}

/// Only a document is longer than a file. Those answers have a budget of their own, so they do not crowd out others.
/// Each budget allows one answer of any size while it holds no other one.
ByteShares& Connection::answer_shares(std::size_t bytes) const {
  return bytes > kFileBytesMax ? shard_->shared_.document_bytes : shard_->shared_.http_bytes;
}

/// Counts a long answer. It becomes an error if there is no memory for it.
void Connection::hold_answer(HttpResponse& response) {
  answer_shares(http_bytes_).release(client_.share, http_bytes_);
  http_bytes_ = 0;
  const std::size_t bytes = response.body.size();
  if (bytes <= kHttpSmallBytes) return;
  std::uint64_t bytes_max = shard_->shared_.free_bytes.load(std::memory_order_relaxed) / 4;
  if (bytes <= kFileBytesMax) bytes_max = std::min<std::uint64_t>(bytes_max, kHttpBytesMax);
  if (answer_shares(bytes).hold(client_.share, bytes, bytes_max)) {
    http_bytes_ = bytes;
  } else {
    response = http_error(503, "the node is sending too many large answers to your address");
  }
}

/// Pages elsewhere may read the answer, because it depends on nothing that only a browser knows, except behind a proxy's login.
/// A browser's cookies may pass such a login, so only the origins that the operator has listed may send them.
void Connection::allow_origin(HttpResponse& response) const {
  const HttpReader::Request& request = http_->reader.request();
  const std::string& origin = request.get_header("Origin");
  if (origin.empty() || admin_ || http_->reader.route().has(kNotForOtherSites) || !allows_page(request)) return;
  response.headers.emplace_back("Access-Control-Allow-Origin", origin);
  if (shard_->pages_.may_send_credentials(origin))
    response.headers.emplace_back("Access-Control-Allow-Credentials", "true");
}

void Connection::respond(HttpResponse&& response) {
  leave_events();
  apply_conditions(http_->reader.request(), response);
  // The part of a refused body that has arrived is not counted while the socket lingers, so it must be freed.
  http_->reader.take_body();
  hold_answer(response);
  set_phase(Phase::answering);
  check_again(phase_since_ms_ + kHttpWriteMs);
  guarded([&] {
    const HttpReader& reader = http_->reader;
    if (!admin_ && is_mistyped(reader.request(), response.status))
      response = missing_page(response.status, path_of(reader.request().get_uri()));
    allow_origin(response);
    if (reader.request().get_method() == "OPTIONS") response.headers.emplace_back("Allow", kMethods);
    const bool memory_short = shard_->shared_.memory_short.load(std::memory_order_relaxed);
    const bool complete = reader.state() == HttpReader::State::complete;
    if (reader.body_left() > 0) linger_for_upload(reader.body_left());
    // A client that has gone cannot repeat the requests that it has pipelined.
    http_->keep = http_->keep && complete && !shard_->draining_ && (!memory_short || input_is_complete());
    std::string text = head_of(response, http_->keep);
    if (http_->head_only) response.body.clear();
    if (response.body.size() > kCopiedBodyBytesMax) {
      http_->long_body = std::make_shared<const std::string>(std::move(response.body));
    } else {
      text += response.body;
    }
    send_answer(std::make_shared<const std::string>(std::move(text)));
  });
}

void Connection::send_answer(const SharedBytes& bytes) {
  const iovec part{const_cast<char*>(bytes->data()), bytes->size()};
  const std::size_t sent = send_now(&part, 1);
  if (sent < bytes->size()) return finish(bytes, sent);
  on_written();
}

void Connection::on_answered() {
  if (const SharedBytes body = std::exchange(http_->long_body, nullptr)) return send_answer(body);
  end_request();
  // Idle connections share the places of unfinished handshakes.
  const bool room = shard_->stats_.handshakes.value() < shard_->handshakes_max_;
  if (!http_->keep || (!room && !input_is_complete())) {
    return websocket_->terminate(websocketpp::error::make_error_code(websocketpp::error::http_connection_ended));
  }
  set_phase(Phase::handshake);
  check_again(phase_since_ms_ + kHttpIdleMs);
  // Posted: a client may have sent many requests at once.
  asio::post(shard_->io_, [this, keep = get_shared()] {
    if (phase_ != Phase::handshake) return;
    guarded([this] {
      http_->kept = true;
      http_->reader.set_limits(shard_->shared_.settings.routes, shard_->limits_.document_message_bytes);
      http_->reader.next();
      continue_request();
    });
  });
}

/// Gives back the place and the memory of a request.
void Connection::end_request() {
  answer_shares(http_bytes_).release(client_.share, http_bytes_);
  http_bytes_ = 0;
  shard_->shared_.message_bytes.release(client_.share, std::exchange(message_bytes_, 0));
  if (std::exchange(holds_place_, false)) shard_->shared_.places.fetch_sub(1, std::memory_order_relaxed);
  if (!http_ || !std::exchange(http_->forwarded, false)) return;
  shard_->shared_.addresses.leave(address_);
  address_counted_ = false;
  address_ = http_->proxy;
  client_.share = handshake_share_;
  shard_->queue_.enter(*this, client_.share, network_of(client_.share));
}

void Connection::start_websocket() {
  started_ = true;
  if (!admin_) protocol_ = shard_->protocol_of(http_->reader.route());
  // websocketpp counts too many bytes for each line and each read of a head. So it gets the parsed head, and reads only a placeholder
  // for the last line, with the CR LF CR LF after which FrameWalk expects frames.
  const_cast<HttpReader::Request&>(websocket_->get_request()) = http_->reader.request();
  unread("Parsed: yes\r\n\r\n" + http_->reader.bytes_after_head());
  websocket_->start();
  http_.reset();
}

}  // namespace inkmesh::server
