// The common part of all kinds of clients: names, tokens, rights and rates. Each kind has a class of its own, which reads
// messages and writes answers. No sockets.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "access/token.h"
#include "inkmesh/config.h"
#include "inkmesh/effect.h"
#include "inkmesh/types.h"
#include "server/client_requests.h"
#include "server/frame_walk.h"
#include "server/limits.h"
#include "server/server.h"
#include "wire/client_codec.h"

namespace inkmesh::server {

/// The state of a connection that one kind of clients needs besides ClientState.
struct ProtocolState {
  ProtocolState() = default;
  virtual ~ProtocolState() = default;
  ProtocolState(const ProtocolState&) = delete;
  ProtocolState& operator=(const ProtocolState&) = delete;
};

/// One connection's state in the protocol.
struct ClientState {
  ConnId conn = 0;
  std::uint64_t share = 0;                       ///< see share_of()
  ClientName name;                               ///< set once `opened`
  std::unique_ptr<const ClientName> other_name;  ///< of a guest: see access::ClientNames
  access::Access access;                         ///< set once `opened`
  UserPtr user;                                  ///< from its token, or else as it says
  bool opened = false;                           ///< ConnOpened was reported
  bool is_unknown_page = false;                  ///< see access::Access
  bool needs_refresh = false;                    ///< ClientProtocol::refresh() must be called again in a second
  /// How many back ends its address had once it was connected, see is_back_end(). 0: it is no back end.
  std::uint32_t back_ends = 0;
  /// The token of the handshake's `Authorization: Bearer`. It counts where the client sends no other one. Empty: none.
  std::string bearer;
  TokenBucket publishes;
  TokenBucket signals;
  TokenBucket errors;
  TokenBucket pings;
  std::unique_ptr<ProtocolState> own;  ///< null: the protocol keeps nothing else
};

struct Reply {
  std::string message = {};      ///< for the client; empty: none
  bool mistake = false;          ///< the client's message was wrong. Too many of these close the connection
  const char* abuse = nullptr;   ///< the connection is closed with 1013 at once: the rate that was exceeded
  std::uint16_t close_code = 0;  ///< the connection is closed once `message` is sent; 0: it stays open
  std::string close_reason = {};
  std::uint32_t pause_ms = 0;  ///< the client is not read for so long: it has sent more than its rate allows
  std::uint32_t close_delay_ms =
      0;  ///< the connection first stays in use for so long, because the client would reconnect at once
  std::optional<ErrorCode> refusal = {};  ///< for the metrics, if the connection stays open
};

/// A message over the size limit.
struct LongMessage {
  std::string_view start;  ///< its first bytes, unpacked. Empty: they were not read, and the connection must be closed
  std::string reason;      ///< names the limit
  bool may_be_behind = false;  ///< see Server::set_may_be_behind()
};

class ClientProtocol {
 public:
  /// `endpoint` and `sink` must outlive it.
  ClientProtocol(const Endpoint& endpoint, const ServerSettings& settings, const ServerSink& sink);
  virtual ~ClientProtocol() = default;
  ClientProtocol(const ClientProtocol&) = delete;
  ClientProtocol& operator=(const ClientProtocol&) = delete;

  void apply(const ServerPolicy& policy);

  /// Handles the end of the handshake. `target`: the path and query that the client has asked for.
  virtual Reply on_open(ClientState& /*client*/, const std::string& /*target*/, MonotonicMs /*now_ms*/) {
    return {};
  }
  /// Handles one whole message.
  virtual Reply on_message(ClientState& client, std::string_view message, MonotonicMs now_ms) = 0;
  /// The client has closed the connection itself: it does not come back soon. on_closed() follows.
  virtual void on_leaving(ClientState& /*client*/, MonotonicMs /*now_ms*/) {}
  /// The message to a client before a stopping node closes its connection. Empty: none.
  virtual std::string goaway(std::uint32_t retry_ms) const = 0;

  /// After a change of settings, or when time has passed: takes over the rights of clients without a token. Returns the
  /// reason why the client may not use the node any more; null: it may. `since_ms`: how long it is connected.
  virtual const char* refresh(ClientState& client, MonotonicMs since_ms);
  /// How a connection is closed for such a reason.
  virtual Reply close_for(const char* reason) const;

  /// Called instead of on_message(), possibly before the end of the message has arrived.
  virtual Reply on_too_large(ClientState& /*client*/, const LongMessage& message, MonotonicMs /*now_ms*/) {
    Reply reply;
    reply.close_code = endpoint_.too_large_code;
    reply.close_reason = message.reason;
    return reply;
  }

  /// Reports ConnClosed once, if ConnOpened was reported.
  void on_closed(ClientState& client);

  const Endpoint& endpoint() const {
    return endpoint_;
  }
  /// Of a message from a client. It changes with the settings.
  std::size_t message_bytes_max() const {
    return endpoint_.message_bytes_max != 0 ? endpoint_.message_bytes_max : limits_.document_message_bytes;
  }
  const FrameLimits& frame_limits() const {
    return frame_limits_;
  }
  /// The nth back end of an address has an nth of the rate for back ends, so that many connections cannot multiply it. No client has less
  /// than limits.publish_per_s.
  Rate publish_rate(const ClientState& client) const;

 protected:
  // These return why the client may not go on. Nothing: it may.

  /// For a client that is not `opened`. `unauthorized` must end its connection.
  std::optional<SendError> open(ClientState& client, wire::ClientHello&& hello);
  /// The two steps of open(). The first one gives the client its rights, name and user.
  std::optional<SendError> identify(ClientState& client, access::Access access, wire::ClientHello&& hello);
  void report_opened(ClientState& client);
  /// The `welcome` message for a client that is identified.
  std::string welcome_for(const ClientState& client) const;
  /// Opens a connection whose client has a token for each of its rooms, and none for the connection.
  void open_without_rights(ClientState& client);
  /// Takes a new token. The connection, its name and its subscriptions stay.
  std::optional<SendError> renew(ClientState& client, const std::string& token);
  /// The rights that this token gives, or the reason why it gives none. Without a token, ClientState::bearer counts.
  std::variant<access::Access, std::string> access_with(const ClientState& client,
                                                        const std::optional<std::string>& token) const;
  /// The same for a token that the client has just sent or left out. The metrics count it.
  std::variant<access::Access, std::string> counted_access_with(const ClientState& client,
                                                                const std::optional<std::string>& token) const;
  /// Null: the cluster has no `auth`.
  const access::TokenChecker* tokens() const {
    return tokens_.get();
  }
  /// Checks what the request needs and has, and passes it on to the node. A client that has not introduced itself gets a name.
  template <typename Request>
  std::optional<SendError> pass_on(ClientState& client, Request request, MonotonicMs now_ms) {
    return pass_on(client, client.access, std::move(request), now_ms);
  }
  /// The same for a client that has several tokens. `Kept`: Event, or the type under which a service takes the request.
  template <typename Kept = Event, typename Request>
  std::optional<SendError> pass_on(ClientState& client, const access::Access& access, Request request,
                                   MonotonicMs now_ms) {
    constexpr const Needs<Request>& needed = needs<Request>;
    if (auto refused = count(client, needed.counts_as, weight_of(request), now_ms)) return refused;
    if (auto refused = check(client, access, needed.right, request.channel)) return refused;
    if (const char* fault = needed.fault(request)) return SendError{0, std::nullopt, ErrorCode::bad_message, fault};
    if (!apply_access(request, access)) return forbidden(access, kRemovePermanently, request.channel);
    request.conn = client.conn;
    set_author(request, client);
    Allowed<Kept> allowed(std::move(request));
    if constexpr (std::is_same_v<Kept, Event>) {
      return refusal_unless(sink_.request(std::move(allowed)));
    } else {
      return refusal_unless(sink_.service(ServiceRequest::of(allowed.take()), allowed.bytes()));
    }
  }
  /// Counts requests of a client that knows no errors. They are taken in any case. Returns how long the client has to pause then.
  std::uint32_t count_late(ClientState& client, CountsAs what, std::size_t count, MonotonicMs now_ms) const;

  const LimitSettings& limits() const {
    return limits_;
  }

 private:
  // Strokes and signals name their authors, which clients cannot choose.
  static void set_author(Publish& publish, const ClientState& client);
  static void set_author(SignalSent& sent, const ClientState& client);
  template <typename Request>
  static void set_author(Request& /*request*/, const ClientState& /*client*/) {}

  std::optional<SendError> check(ClientState& client, const access::Access& access, Right right,
                                 const Channel& channel);
  std::optional<SendError> count(ClientState& client, CountsAs what, std::uint32_t weight, MonotonicMs now_ms) const;
  static std::optional<SendError> refusal_unless(bool is_taken);
  ClientName random_name();

  const Endpoint& endpoint_;
  const ServerSink& sink_;
  const NodeId node_;
  const std::shared_ptr<const std::atomic<bool>> hashes_names_;
  const std::shared_ptr<RefusalCounter> refusals_;
  LimitSettings limits_;
  FrameLimits frame_limits_;
  Rate signal_rate_;
  std::shared_ptr<const access::TokenChecker> tokens_;
  std::mt19937_64 random_;
};

/// Seconds until the token expires, at least 0. Nothing: there is no token.
std::optional<std::uint64_t> expires_in_s(const access::Access& access);

/// For Endpoint::protocol.
template <typename Protocol>
std::unique_ptr<ClientProtocol> make_protocol(const Endpoint& endpoint, const ServerSettings& settings,
                                              const ServerSink& sink) {
  return std::make_unique<Protocol>(endpoint, settings, sink);
}

}  // namespace inkmesh::server
