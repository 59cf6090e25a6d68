// The server for clients: WebSocket and HTTP on one port.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "access/proxy_secret.h"
#include "access/token.h"
#include "base/close_codes.h"
#include "base/mutex.h"
#include "inkmesh/config.h"
#include "inkmesh/event.h"
#include "inkmesh/types.h"
#include "server/client_requests.h"
#include "server/http_messages.h"
#include "server/outgoing.h"
#include "server/refusal_counter.h"
#include "server/routes.h"
#include "server/server_stats.h"

namespace asio {
class io_context;
}
using SSL_CTX = struct ssl_ctx_st;

namespace inkmesh::server {

/// Whom the server serves at all. See local_gate.h.
enum class Callers {
  any,              ///< the cluster file has an `auth` key
  local,            ///< programs and pages on this machine
  local_and_files,  ///< also pages that are opened from a file, for `inkmesh dev`
};

/// The settings that an operator may change while the server runs.
struct ServerPolicy {
  LimitSettings limits;
  Callers callers = Callers::any;
  std::vector<std::string> origins;  ///< of pages that may use the server; empty: all of `callers`
  /// Where clients reach the nodes, as `10.0.0.7:8081` or `https://draw.example.org/path`. Pages from there may use the
  /// server, too.
  std::vector<std::string> own_addresses;
  std::vector<std::string> trusted_proxies;            ///< addresses and networks, see TrustedProxies
  std::shared_ptr<SSL_CTX> tls;                        ///< null: connections are not encrypted
  std::shared_ptr<const access::TokenChecker> tokens;  ///< null: every client may do everything
  std::optional<access::ProxySecret> proxy_secret;     ///< nothing: no proxy can sign people in
};

class ClientProtocol;
struct ServerSettings;
struct ServerSink;

/// A way to connect by WebSocket. Each kind of client has a file that declares one, such as json_protocol.cpp, and a route.
struct Endpoint {
  const char* subprotocol;        ///< the one that clients may ask for
  bool binary;                    ///< messages are binary frames, in both directions. Otherwise they are text frames
  const char* form;               ///< of messages, for people: "text frames with JSON"
  std::size_t message_bytes_max;  ///< of a message from a client. 0: limits.document_message
  /// Makes the object that handles the messages. Each shard has one.
  std::unique_ptr<ClientProtocol> (*protocol)(const Endpoint&, const ServerSettings&, const ServerSink&);
  std::uint16_t too_large_code = kCloseMessageTooBig;  ///< of the close frame after a message over the limit
  /// A message over the limit need not end the connection: the protocol gets its first bytes, and the rest is read and dropped.
  bool skips_long_messages = false;
};

extern const Endpoint kJsonEndpoint;

struct ServerSettings : ServerPolicy {
  NodeId node;
  Address listen;
  /// Serves only the routes that say so, without tokens and without TLS.
  std::optional<Address> admin;
  /// Threads, 1 to 64. Each has its own io_context, acceptor and connections. 0: the caller's io_context serves all.
  unsigned shards = 1;
  Routes routes;
  /// A message that waits longer for its compression is sent as it is: the processor is short.
  std::uint32_t compression_wait_ms = 20;
  /// See Server::set_hashes_names().
  std::shared_ptr<std::atomic<bool>> hashes_names = std::make_shared<std::atomic<bool>>(true);
  std::shared_ptr<RefusalCounter> refusals = std::make_shared<RefusalCounter>();
};

/// News of a client's connection.
using ConnectionEvent = std::variant<ConnOpened, AccessChanged, ConnClosed>;

/// Calls from the server to the node, on the thread that serves the connection. They must not block,
/// throw, or call the server.
struct ServerSink {
  /// Always accepted. ConnOpened comes once the client's name is certain: with its hello, or
  /// with its first request for the node. ConnClosed comes exactly once for each ConnOpened, as the last event.
  std::function<void(ConnectionEvent&&)> control;
  /// Credit for frames that were sent, between a connection's ConnOpened and ConnClosed; always accepted. It comes at
  /// once for an eighth of what a connection may have unsent (`limits.outbox_bytes`, or less while memory is short), else within 100 ms.
  std::function<void(std::vector<SendCredit>&&)> written;
  /// True while next to no request waits for the node.
  std::function<bool()> idle;
  /// True while the node takes requests at once. Otherwise the server's threads wait before they serve the next client.
  std::function<bool()> ready;
  /// False if the node's loop has stopped turning, which /healthz then says.
  std::function<bool()> alive = [] { return true; };
  /// A request for the core. False: the node is too busy. Then the server answers `unavailable` with a retry_ms, and drops a
  /// signal.
  std::function<bool(Allowed<Event>&&)> request;
  /// The node answers with Server::answer() or follow(). False: the node is too busy, and the server answers 503. So it does after
  /// 10 s without an answer, and drops a later one.
  std::function<bool(HttpRequest&&)> http;
  /// Always accepted. It follows the request's `http`, and precedes the next one of its connection.
  std::function<void(const AnswerDemand&)> demand;
  /// A client's request for a service, and an estimate of its memory. False: the node is too busy.
  std::function<bool(ServiceRequest&&, std::size_t bytes)> service;
};

/// Finds the response for a path ("/index.html") in memory. The caller owns it, and it outlives the server. `gzip`: the client
/// accepts compressed ones.
using HttpFiles = std::function<const HttpResponse*(const std::string& path, bool gzip)>;

struct ServerShared;

/// Limits beyond LimitSettings and docs/reference/protocol.md (limits.h has the numbers):
///   - A client that is silent for `limits.idle_ms` gets a ping, and is cut off after twice that time. Received bytes
///     and progress of a stalled write count as activity. So a slow reader stays, and a client that neither reads
///     nor answers pings goes, even if its kernel still acknowledges packets. Time in which the node does not read is no silence.
///   - The server stops reading from a client while more than half of `limits.outbox_bytes` of frames without credit
///     (answers, changes of presence) wait for it. It stops writing to a client when more than 2 * `outbox_bytes` + 1 MiB wait. Only
///     frames without credit, or a node that ignores SendCredit, can reach that.
///   - When writing has ended or failed, what the client has sent is still read and handled, for up to 5 minutes.
///   - It closes with 1013 for floods: pings (20 a second, 100 at once), other control frames and short fragments (1,000 a
///     second), a message in more than 64 + size limit / 64 fragments or longer than 30 s on its way, and messages in
///     error (10 a second, 100 at once). Too many correct messages are read more slowly instead.
///   - HTTP bodies and answers wait for their place in ClientMemory, for up to 30 s. An answer is cut off if nothing of it can be sent for
///     10 s, or sooner if it holds memory for which others wait (request_memory.h).
///   - An event stream gets a comment instead of a ping, and is cut off when it has taken nothing for twice `limits.idle_ms`.
///   - A handshake may take 3 s. Over `limits.handshakes`, the oldest one is cut off.
class Server {
 public:
  /// Binds and listens; throws std::runtime_error with the address and the reason when it cannot. `listen.port` 0 takes
  /// a free port.
  ///
  /// With `settings.shards` 0 the server runs on `io`, which must outlive it and be run by one thread. Its handlers only
  /// receive and send; the caller also calls serve_next(). With other settings `io` is not used.
  Server(const ServerSettings& settings, ServerSink sink, HttpFiles files, asio::io_context& io);
  /// With threads: stop() without grace. On the caller's io_context: closes all connections; either stop() has returned
  /// before, or the io_context does not run any more.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // For a server on the caller's io_context, on the thread that runs it. With threads the server does this itself.

  /// Handles what one client has sent, which leads to calls of the sink. The caller decides when: clients are served in
  /// fair order, by the time that each of them has used. False: no client has sent anything, or the server has threads.
  bool serve_next();
  /// What the last serve_next() has led to took so many microseconds more.
  void charge_served(std::uint64_t us);
  /// True while serve_next() has something to do.
  bool clients_wait() const;

  /// Takes other settings, also for open connections: within a second it closes those that may not stay. Throws
  /// std::runtime_error for a proxy that is no IP address and no network. On the same threads as send().
  void apply(const ServerPolicy& policy);

  /// The memory that is left for clients: the less it is, the fewer answers may wait for each of them. `is_short`: addresses with
  /// several connections get no more, and unfinished requests are not waited for as long. Any thread.
  void set_free_memory(std::uint64_t bytes, bool is_short);

  /// While the cluster has a backlog, addresses that send much are read slowly: see base/throttle.h. On the same threads as send().
  void set_backlog(bool has_backlog);

  /// The node may lack strokes that others have. A Yjs client then sends all that the node lacks, which may be too large now and not
  /// later. So it gets some retries, see services/rooms/oversize_retries.h. Any thread.
  void set_may_be_behind(bool may_be_behind);
  /// Whether guests that connect from now on get hashed names (access/client_names.h). Any thread.
  void set_hashes_names(bool hashes);

  /// From now on new WebSocket handshakes and event streams get HTTP 503 with this reason. Other requests are served, and open connections
  /// stay. Empty: clients are taken again. Any thread.
  void refuse_clients(std::string reason);

  // Any thread; on the caller's io_context only the thread that runs it. Calls of one thread keep their order. What is
  // for a closed connection is dropped.

  void send(std::vector<Outgoing>&& frames);
  void answer(ConnId conn, HttpResponse&& response);
  /// Instead of answer(): reports the request's connection as a new client of ConnKind::stream, and passes on its Subscribe. The response
  /// starts with the first events that are sent to that client. Until then answer() can still refuse it.
  void follow(Allowed<FollowEvents>&& request);
  /// Sends what is unsent, then a close frame, or the end of an event stream.
  void close(ConnId conn, std::uint16_t code, std::string reason);
  /// Reads nothing of a WebSocket, or goes on: the node has not finished what the client sent.
  void pause(ConnId conn, bool paused);

  /// Stops accepting and sends `goaway` to each client. Handles the WebSocket messages that have arrived, without rates, for up to
  /// `grace_ms`. Then closes with 1012, waits up to `grace_ms` for unsent frames, and ends all threads.
  /// Not from a function of the sink. On the caller's io_context: from another thread, while it runs.
  void stop(std::uint32_t grace_ms, std::uint32_t retry_ms);

  ServerStats stats() const;
  /// The node adds the errors with which it answers messages.
  RefusalCounter& refusals() const;

  /// The port that it listens on.
  std::uint16_t port() const;

 private:
  class Worker;

  void note_credentials(const ServerPolicy& policy);

  std::unique_ptr<ServerShared> shared_;
  std::vector<std::unique_ptr<Worker>> workers_;
  std::uint16_t port_ = 0;
  mutable Mutex tokens_mutex_;
  std::shared_ptr<const access::TokenChecker> tokens_ GUARDED_BY(tokens_mutex_);  ///< for stats(); null without `auth`
  Mutex stop_mutex_;
  bool stopped_ GUARDED_BY(stop_mutex_) = false;
};

}  // namespace inkmesh::server
