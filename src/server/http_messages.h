// An HTTP request for the node, and what can become of it.
#pragma once

#include <cstddef>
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
  /// In place of `body`: bytes that others hold too, so they are not copied.
  SharedBytes shared_body = {};
  /// In place of `body`: so many bytes follow in pieces, see AnswerDemand.
  std::size_t streamed_bytes = 0;

  std::size_t body_bytes() const {
    return body.size() + (shared_body == nullptr ? 0 : shared_body->size()) + streamed_bytes;
  }
  void drop_body() {
    std::string().swap(body);
    shared_body = nullptr;
    streamed_bytes = 0;
  }
};

/// What the server still wants of the answer to a GET or HEAD.
struct AnswerDemand {
  ConnId conn = 0;
  /// The next piece of a streamed body may have so many bytes, which is at least kPieceBytesMin. The piece is the body of a further answer.
  /// If that has another status than 200, the connection is cut short of its Content-Length.
  ///
  /// 0: nobody reads the answer, or the rest of it, so the work should end. A request without any answer still needs one, because its
  /// memory counts until then.
  std::size_t bytes = 0;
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
