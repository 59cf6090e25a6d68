// What a row of the table of routes can say, and how a request finds its row. wiring/routes.cpp has the table.
//
// The server checks a request's head against its row (admission.cpp). On the loop's thread, dispatch() then checks method and right,
// and calls the handler.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "inkmesh/config.h"
#include "server/http_messages.h"
#include "server/limits.h"
#include "server/refusal_texts.h"
#include "server/request_input.h"

namespace inkmesh::server {

struct Endpoint;

/// What the target of a request says. `rest` points into that target.
struct RouteAddress {
  std::vector<std::string> parameters;  ///< for each `{name}` of the pattern, decoded
  std::string_view rest;                ///< for the `*` at the pattern's end, not decoded
  QueryParameters query;
  Channel drawing;   ///< on which the caller has the route's right; empty: the route is for no drawing
  std::string room;  ///< of that drawing, if the address names it so
};

/// Who may call a route. There is no default, so a route without a right does not compile.
struct RouteRight {
  enum class Kind { anyone, on_channel, on_room, on_all, listing, signed_in };
  /// Fills in `drawing` and `room`, and replaces the request's rights by those to that room. Returns the refusal of a wrong name.
  using FindRoom = std::optional<HttpResponse> (*)(HttpRequest&, RouteAddress&);

  constexpr RouteRight(Kind kind_, Right right_, const char* verb_ = nullptr, const char* object_ = nullptr,
                       FindRoom find_room_ = nullptr)
      : kind(kind_), right(right_), verb(verb_), object(object_), find_room(find_room_) {}

  Kind kind;
  Right right;
  // For a refusal: "the client may not VERB OBJECT".
  const char* verb;    ///< null: verb_of() the right
  const char* object;  ///< null: the drawing, or else the path
  FindRoom find_room;
};

/// Needs no right. The route's TokenFrom may still ask for a valid token.
constexpr RouteRight kAnyone{RouteRight::Kind::anyone, Right::none};
/// The answer has the names of other people's drawings. That needs `admin` on all channels. Without `auth`, local_gate.h decides, and the
/// admin address serves the route too.
constexpr RouteRight kListing{RouteRight::Kind::listing, Right::admin, "read"};
/// On the channel that the pattern's first parameter names.
constexpr RouteRight on_channel(Right right, const char* verb = nullptr) {
  return {RouteRight::Kind::on_channel, right, verb};
}
constexpr RouteRight on_all(Right right, const char* verb = "read", const char* object = nullptr) {
  return {RouteRight::Kind::on_all, right, verb, object};
}
/// Any valid token, on a cluster with `auth.sign_in`.
constexpr RouteRight signed_in(const char* verb, const char* object) {
  return {RouteRight::Kind::signed_in, Right::none, verb, object};
}

/// Where the caller's token is. With `auth`, an invalid token gets 401, and so does a missing one unless `auth.anonymous` gives some right.
enum class TokenFrom {
  header,           ///< Authorization
  header_or_query,  ///< also the parameter `token`, because an EventSource can set no header
  header_if_valid,  ///< without a valid one, the caller is anonymous
  nowhere,          ///< the caller is anonymous. The header Authorization may be a proxy's
  proxy,            ///< the same, and the sign-on proxy must vouch for a user: see sign_in_gate.h
  protocol,         ///< the WebSocket's protocol checks tokens, and the right of each message
};

struct BodyLimit {
  SizeLimit size;           ///< 0 bytes: limits.document_message
  const char* advice = "";  ///< ends the refusal
  std::size_t copies =
      2;  ///< a body counts so many times in ClientMemory: as it arrives, and for what the node makes of it
};

constexpr BodyLimit kRequestBody{{kFrameBytesMax, "the limit for a request"}};

/// Reads a request whose caller has the route's right, and whose names the route knows. It has no state, and runs on the loop's thread. May throw BadRequest.
using ReadRequest = HttpAction (*)(HttpRequest&, const RouteAddress&);
/// Answers that the server gives itself, even while the loop is busy. A path for which `page` has no file has no route.
enum class ServerAnswer { health, welcome, page };
using Handler = std::variant<ReadRequest, ServerAnswer, const Endpoint*>;

/// Exceptions from the usual treatment.
enum RouteFlag : unsigned {
  kAtAdminAddress = 1U << 0,  ///< the admin address serves it too, without tokens
  /// Monitoring and load balancers need its answer most when the node is full, so it does not count against limits.connections.
  kProbe = 1U << 1,
  kAnswersOptions = 1U << 2,  ///< it also answers OPTIONS at any path, with which load balancers ask
  /// Its token counts before the revocations are known, because operators end that wait with it.
  kBeforeRevocations = 1U << 3,
  kOpensClient = 1U << 4,       ///< 503 while the node takes no clients
  kNotForOtherSites = 1U << 5,  ///< no page of another origin may read the answer
  kLoadsDocument = 1U << 6,     ///< the answer may take longer, by limits.document
  kNamedByContent = 1U << 7,    ///< a write replaces nothing, so its conditions, such as If-Match, are ignored
  kHasVersions = 1U << 8,       ///< its content changes, so a write with any If-None-Match is refused
};

struct Route {
  std::string_view method;  ///< GET includes HEAD
  /// `{name}` stands for one segment, and a `*` at the end for the rest of the path. Both may be empty.
  std::string_view pattern;
  RouteRight right;
  TokenFrom token;
  BodyLimit body;
  /// The names that a request may have. There is no default, so a route without them does not compile.
  std::reference_wrapper<const wire::RequestFields> fields;
  Handler handler;
  unsigned flags = 0;
  /// Reserved in ClientMemory before the node works on a request, so it also limits how many run at once. An answer that is longer and does
  /// not fit is dropped: a GET waits for that much memory and is handled again, and any other request gets 503.
  std::size_t answer_bytes = 0;

  bool has(RouteFlag flag) const {
    return (flags & flag) != 0;
  }
  bool takes(std::string_view asked) const {
    return asked == method || (asked == "HEAD" && method == "GET");
  }
  bool is_answered_by(ServerAnswer answer) const {
    const auto* const own = std::get_if<ServerAnswer>(&handler);
    return own != nullptr && *own == answer;
  }
  /// Null if it is no WebSocket.
  const Endpoint* endpoint() const {
    const auto* const own = std::get_if<const Endpoint*>(&handler);
    return own == nullptr ? nullptr : *own;
  }
};

/// The first pattern that fits a path decides. Of its rows for the request's method, the first one whose right the caller has is called.
using Routes = std::vector<Route>;

/// Stands for all paths without a route. Their 404 follows the check of the token.
extern const Route kNoRoute;

/// The row by which the server treats the request. For a wrong method, that is the first row of the path.
const Route& find_route(const Routes& routes, std::string_view method, std::string_view target);

/// The 405 for the path of that route.
HttpResponse wrong_method(const Routes& routes, const Route& route);

/// The 409 for routes that need `auth.sign_in`. Nothing: the cluster has it.
std::optional<HttpResponse> refusal_without_sign_in(const HttpRequest& request);

/// The 400 for an unknown or repeated parameter, for the routes that the server answers itself. Nothing: there is none.
std::optional<HttpResponse> refusal_of_query(const Route& route, std::string_view target);

/// Checks the address, the method, the caller's right and the names in query and body, in this order, and calls the handler.
HttpAction dispatch(const Routes& routes, HttpRequest&& request);

}  // namespace inkmesh::server
