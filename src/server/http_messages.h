// An HTTP request for the node, and what can become of it.
#pragma once

#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "access/token.h"
#include "inkmesh/event.h"
#include "inkmesh/types.h"
#include "server/client_requests.h"

namespace inkmesh::server {

struct HttpResponse {
  int status = 200;
  std::string content_type = "application/json";
  std::string body;
  std::vector<std::pair<std::string, std::string>> headers;
  /// False if the route has found that If-None-Match must not apply, as for a document of which other nodes may have more.
  bool may_become_304 = true;
};

/// What a handler makes of a request: a finished response, an event for the core, an event stream, or work for a service. The core and
/// the service answer the request's `conn`.
using HttpAction = std::variant<HttpResponse, Allowed<Event>, Allowed<FollowEvents>, ServiceRequest>;

/// A handler may throw it, and the client gets 400. The message never repeats a value, which could be a secret.
struct BadRequest : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// A request whose token and body the server has read. See dispatch() in routes.h.
struct HttpRequest {
  ConnId conn = 0;
  std::string method;
  std::string target;  ///< path and query as received
  std::string body;
  access::Access access = {nullptr, std::make_shared<const Rights>()};  ///< nothing, until the server has set it
  std::string content_type = {};
  std::uint64_t share = 0;  ///< see ConnOpened
  std::string if_none_match = {};
  /// It may ask for the names of all drawings: it has `admin` on `*`, or has passed local_gate.h on a cluster without `auth`.
  bool may_list = false;
  /// Null without `auth`, and at the admin address.
  std::shared_ptr<const access::TokenChecker> tokens = {};
  std::int64_t now_s = 0;         ///< when the request was complete, in seconds since 1970
  std::string vouched_user = {};  ///< see sign_in_gate.h. Empty: no proxy vouches for anybody
  std::string last_event_id = {};
  std::string idempotency_key = {};
  bool hashes_names = true;  ///< see ServerSettings

  /// For a client without the right to it.
  HttpResponse denied(std::string_view what, std::string_view on) const;
  /// For a request whose contents the core cannot take.
  static HttpResponse malformed(const char* fault);

  /// Checks what the request needs on every transport (client_requests.h). `Kept`: Event or FollowEvents.
  template <typename Kept = Event, typename Request>
  HttpAction allow(Request request) const {
    constexpr const Needs<Request>& needed = needs<Request>;
    if (!access.may(needed.right, request.channel)) return denied(verb_of(needed.right), request.channel);
    if (const char* fault = needed.fault(request)) return malformed(fault);
    if (!apply_access(request, access)) return denied(kRemovePermanently, request.channel);
    return Allowed<Kept>(std::move(request));
  }
};

}  // namespace inkmesh::server
