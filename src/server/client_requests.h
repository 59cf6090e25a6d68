// The needs of requests of clients: a right on the channel, room in a rate, memory while they wait for the node, and
// contents that the core can take. Only requests that were checked become an Allowed, and the core gets no others. Services declare
// the needs of their own messages, as in services/rooms/document_needs.h.
#pragma once

#include <any>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "access/token.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"

namespace inkmesh::server {

/// GET /channels/{channel}/events: the server subscribes the request's connection.
struct FollowEvents {
  ConnId conn = 0;
  Channel channel;
  StartAt start;
  access::Access access;  ///< of the request
  std::optional<std::uint32_t> poll_wait_ms =
      {};                 ///< it is a long poll, which waits for strokes so long; see long_poll.h
  bool is_plain = false;  ///< see ConnKind::plain
};

/// The rate of a WebSocket that a request counts for. HTTP requests have no rate: a connection has one at a time.
enum class CountsAs { nothing, publish, signal };

template <typename Request>
struct Needs {
  Right right;
  CountsAs counts_as;
  std::size_t (*bytes)(const Request&);  ///< an estimate of its memory, besides its names and numbers
  /// The fault of its contents; null: none. The channel's name is checked for all.
  const char* (*fault)(const Request&);
};

template <typename Request>
constexpr Needs<Request> undeclared() {
  static_assert(sizeof(Request) == 0, "declare what this request needs, as in server/client_requests.h");
  return {};
}

/// There is no default: a request without a declaration does not compile.
template <typename Request>
inline constexpr Needs<Request> needs = undeclared<Request>();

// The sizes of requests.

constexpr std::size_t kCursorEntryBytes = 128;

template <typename Request>
std::size_t cursor_bytes(const Request& request) {
  return request.start.cursor.size() * kCursorEntryBytes;
}
inline std::size_t stroke_bytes(const Publish& publish) {
  return publish.data.size() + (publish.removes == nullptr ? 0 : publish.removes->memory_bytes());
}
inline std::size_t signal_bytes(const SignalSent& sent) {
  return sent.signal.data.size();
}
/// Names and numbers alone.
template <typename Request>
std::size_t no_bytes(const Request& /*request*/) {
  return 0;
}

/// How much of its rate a request uses, in thousandths.
template <typename Request>
std::uint32_t weight_of(const Request& /*request*/) {
  return 1000;
}
/// An addressed signal has no fan-out, so only its bytes count: the largest one weighs as much as any other signal.
inline std::uint32_t weight_of(const SignalSent& sent) {
  constexpr std::size_t step = 4096;
  if (sent.to.empty()) return 1000;
  return static_cast<std::uint32_t>((signal_bytes(sent) + step - 1) / step * step * 1000 / kDataBytesMax);
}

// The faults of requests.

inline const char* stroke_fault(const Publish& publish) {
  if (publish.op == 0 || publish.op > kNumberMax) return "op must be a whole number from 1 on";
  if (publish.data.empty() && publish.removes == nullptr && !publish.removes_op)
    return "a stroke needs data, or strokes that it removes";
  return publish.data.size() > kDataBytesMax ? "data is too large" : nullptr;
}
inline const char* signal_fault(const SignalSent& sent) {
  if (!sent.signal.key.empty() && !valid_client(sent.signal.key)) return "key must be 1 to 64 of A-Z a-z 0-9 _ . : -";
  if (!sent.to.empty() && !valid_client(sent.to)) return "to must be the name of a client";
  return sent.signal.data.empty() || sent.signal.data.size() > kDataBytesMax ? "data is missing or too large" : nullptr;
}
/// Names and numbers alone.
template <typename Request>
const char* no_fault(const Request& /*request*/) {
  return nullptr;
}

template <>
inline constexpr Needs<Subscribe> needs<Subscribe>{Right::read, CountsAs::nothing, cursor_bytes, no_fault};
template <>
inline constexpr Needs<FollowEvents> needs<FollowEvents>{Right::read, CountsAs::nothing, cursor_bytes, no_fault};
template <>
inline constexpr Needs<Unsubscribe> needs<Unsubscribe>{Right::none, CountsAs::nothing, no_bytes, no_fault};
template <>
inline constexpr Needs<Publish> needs<Publish>{Right::write, CountsAs::publish, stroke_bytes, stroke_fault};
template <>
inline constexpr Needs<DeleteChannel> needs<DeleteChannel>{Right::admin, CountsAs::publish, no_bytes, no_fault};
template <>
inline constexpr Needs<Freeze> needs<Freeze>{Right::admin, CountsAs::publish, no_bytes, no_fault};
template <>
inline constexpr Needs<SignalSent> needs<SignalSent>{Right::write, CountsAs::signal, signal_bytes, signal_fault};
template <>
inline constexpr Needs<PresenceRequest> needs<PresenceRequest>{Right::read, CountsAs::nothing, no_bytes, no_fault};
template <>
inline constexpr Needs<HistoryRequest> needs<HistoryRequest>{Right::read, CountsAs::nothing, cursor_bytes, no_fault};

/// Applies what follows from the caller's token beyond `needs`. Returns false if the request would remove something permanently, and
/// the caller lacks the right `admin`.
bool apply_access(Publish& publish, const access::Access& access);
bool apply_access(DeleteChannel& deletion, const access::Access& access);
bool apply_access(Subscribe& request, const access::Access& access);
bool apply_access(HistoryRequest& request, const access::Access& access);
template <typename Request>
bool apply_access(Request& /*request*/, const access::Access& /*access*/) {
  return true;
}
/// For denial(), after that.
inline constexpr const char* kRemovePermanently = "remove anything permanently, which needs the right admin, in";

/// Work for a service (node/service.h). Its type decides which service takes it.
class ServiceRequest {
 public:
  template <typename Request>
  static ServiceRequest of(Request request) {
    ServiceRequest made;
    made.request_ = std::move(request);
    return made;
  }
  /// Null if it has another type.
  template <typename Request>
  Request* as() {
    return std::any_cast<Request>(&request_);
  }

 private:
  ServiceRequest() = default;

  std::any request_;
};

/// A request that its client may make. Only the code that checks requests can construct it.
template <typename Request>
class Allowed {
 public:
  Request take() {
    return std::move(request_);
  }
  std::size_t bytes() const {
    return bytes_;
  }

 private:
  friend class ClientProtocol;
  friend struct HttpRequest;

  /// `One` is `Request`, or one of its alternatives.
  template <typename One>
  explicit Allowed(One one) : bytes_(needs<One>.bytes(one)), request_(std::move(one)) {}

  std::size_t bytes_;
  Request request_;
};

/// `the client may not write plan with this token`. `what`: write, for example.
std::string denial(const access::Access& access, std::string_view what, std::string_view on);
/// The code for that text.
ProblemCode denial_problem(const access::Access& access);
/// The error with both.
SendError forbidden(const access::Access& access, std::string_view what, std::string_view on);
/// The verb for the use of this right on a channel.
std::string_view verb_of(Right right);

/// False for errors that a correct client can get often, from a busy or full node.
bool is_clients_mistake(ErrorCode code);

}  // namespace inkmesh::server
