// The connections of one io_context: accepting them, sending to them, their deadlines and their end.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>

#include "base/throttle.h"
#include "model/split_map.h"
#include "net/socket.h"
#include "server/client_memory.h"
#include "server/client_protocol.h"
#include "server/client_session.h"
#include "server/compression.h"
#include "server/connection.h"
#include "server/deflate.h"
#include "server/events_protocol.h"
#include "server/fair_thread.h"
#include "server/http.h"
#include "server/server.h"
#include "server/timer_wheel.h"

namespace inkmesh::server {

/// The state that all shards of a server share.
struct ServerShared {
  ServerShared(ServerSettings s, ServerSink k, HttpFiles f)
      : settings(std::move(s)), sink(std::move(k)), files(std::move(f)), compression(settings.compression_wait_ms) {}

  bool is_memory_short() const {
    return memory_short.load(std::memory_order_relaxed);
  }

  const ServerSettings settings;
  const ServerSink sink;
  const HttpFiles files;
  AddressCounts addresses;
  AddressCounts back_ends;  ///< the connections among them for which is_back_end() holds
  FairThread handshakes{"handshakes"};
  Compression compression;
  ClientMemory memory;
  std::atomic<std::uint32_t> sockets{0};              ///< all open ones
  std::atomic<std::uint64_t> free_bytes{UINT64_MAX};  ///< see Server::set_free_memory()
  std::atomic<bool> memory_short{false};
  std::atomic<bool> may_be_behind{false};      ///< see Server::set_may_be_behind()
  std::shared_ptr<const std::string> refusal;  ///< see Server::refuse_clients(); by std::atomic_load(). Null: none
  std::atomic<std::uint32_t> places{0};        ///< of limits.connections: WebSockets and HTTP requests hold one each
  std::atomic<std::int64_t> certificate_begin_s{0};
  std::atomic<std::int64_t> certificate_end_s{0};
};

/// A number that one thread changes and any thread reads.
class Counter {
 public:
  void add(std::uint64_t delta) {
    value_.store(value() + delta, std::memory_order_relaxed);
  }
  void subtract(std::uint64_t delta) {
    value_.store(value() - delta, std::memory_order_relaxed);
  }
  void raise_to(std::uint64_t least) {
    if (value() < least) value_.store(least, std::memory_order_relaxed);
  }
  std::uint64_t value() const {
    return value_.load(std::memory_order_relaxed);
  }

 private:
  std::atomic<std::uint64_t> value_{0};
};

/// One shard's part of ServerStats.
struct ShardStats {
#define INKMESH_METRIC_COUNTER(field, name, help) Counter field;
  INKMESH_SERVER_METRICS(INKMESH_METRIC_COUNTER)
#undef INKMESH_METRIC_COUNTER
  Counter outbox_bytes_max;
};

/// All functions but stats(): on the one thread that runs the io_context, and not from its own callbacks to the sink.
class Shard {
 public:
  /// The kind of connections that an acceptor takes.
  enum class Door { clients, admin };
  using Acceptors = std::vector<std::pair<Door, asio::ip::tcp::acceptor>>;

  /// Accepts connections from `acceptors`, which listen.
  Shard(unsigned index, ServerShared& shared, asio::io_context& io, Acceptors&& acceptors);
  /// Closes all connections at once. Their pending handlers must not run afterwards.
  ~Shard();
  Shard(const Shard&) = delete;
  Shard& operator=(const Shard&) = delete;

  /// Calls `body()`, which calls the functions below, then sends what they have queued with as few writes as possible.
  /// Running out of memory ends the process here: a lost frame would be a gap for a subscriber.
  template <typename Body>
  void batch(Body&& body) noexcept {
    flush_due_ = true;
    body();
    flush();
  }
  /// Handles what one client has sent: the one that is next in fair order. False: no client has sent anything.
  bool serve_next();
  /// Something that serve_next() has led to took that long. It counts for the same client.
  void charge_served(std::uint64_t us);
  bool clients_wait() const {
    return !queue_.empty();
  }
  void set_backlog(bool has_backlog);
  void send(const std::vector<Outgoing>& frames);
  void answer(ConnId conn, HttpResponse&& response);
  void follow(FollowEvents&& request);
  void close(ConnId conn, std::uint16_t code, std::string reason);
  void pause(ConnId conn, bool paused);
  void apply(const ServerPolicy& policy);

  /// See Server::stop(). Calls `finished` when no connection is left.
  void drain(std::uint32_t grace_ms, std::uint32_t retry_ms, std::function<void()> finished);

  const ShardStats& stats() const {
    return stats_;
  }

  // ---- for its connections and their sessions ----

  ShardStats& stats() {
    return stats_;
  }
  ServerShared& shared() const {
    return shared_;
  }
  RefusalCounter& refusals() const {
    return *shared_.settings.refusals;
  }
  asio::io_context& io() const {
    return io_;
  }
  bool is_draining() const {
    return draining_;
  }

  // As the operator has set them last.
  const LimitSettings& limits() const {
    return limits_;
  }
  const Pages& pages() const {
    return pages_;
  }
  bool is_local_only() const {
    return is_local_only_;
  }
  /// A local file sends the origin `null`, but so does a sandboxed frame of any site.
  bool is_unknown_page(std::string_view origin) const {
    return is_local_only_ && origin == "null";
  }
  const std::optional<access::ProxySecret>& proxy_secret() const {
    return proxy_secret_;
  }
  const TrustedProxies& proxies() const {
    return proxies_;
  }
  /// Null: connections are not encrypted.
  SSL_CTX* tls() const {
    return tls_.get();
  }
  /// Null: the cluster has no `auth`.
  const std::shared_ptr<const access::TokenChecker>& tokens() const {
    return tokens_;
  }

  /// Null: the route is no WebSocket.
  ClientProtocol* protocol_of(const Route& route) const;
  EventsProtocol& events_protocol() const {
    return *events_protocol_;
  }
  /// Of all endpoints, for people: "/ws".
  std::string paths() const;
  Inflater& inflater() {
    return inflater_;
  }
  TimerWheel& wheel() {
    return wheel_;
  }
  Throttle& throttle() {
    return throttle_;
  }
  FairQueue& queue() {
    return queue_;
  }

  /// Handles what the connection has received: now, or when it is its turn.
  void serve(Connection& connection, MonotonicMs now_ms);
  /// Null: the connection has ended, has another id by now, or speaks no HTTP.
  HttpSession* find_http(ConnId conn);
  /// Returns a new id for a connection, which must take it.
  ConnId renumber(ConnId old);

  /// Connections that wait for a request share limits.handshakes.
  bool has_room_for_handshake() const {
    return stats_.handshakes.value() < handshakes_max_;
  }
  void enter_handshakes(const Connection& connection);
  void leave_handshakes(const Connection& connection);

  void flush_later(ClientSession& client);
  /// For frames that very many clients get, see flush_crowd().
  void flush_with_crowd(ClientSession& client);
  /// Asks for a client's credit together with that of others.
  void report_later(ClientSession& client);
  /// The node gets this credit with the next flush.
  void tell_later(const SendCredit& credit);
  void tell_credits();

  /// Before the session is destroyed.
  void forget(const ClientSession& client);
  /// After its socket is closed.
  void remove(Connection& connection);

 private:
  struct Listener {
    Listener(asio::io_context& io, Door d, asio::ip::tcp::acceptor&& a) : door(d), acceptor(std::move(a)), retry(io) {}
    const Door door;
    asio::ip::tcp::acceptor acceptor;
    asio::steady_timer retry;
    asio::ip::tcp::endpoint peer;  ///< of the accepted socket, which cannot name it after a reset
  };
  /// The clients of one list of recipients that are in this shard and of one kind. Some may have ended.
  struct Found {
    std::shared_ptr<const std::vector<ConnId>> list;
    ConnKind kind = ConnKind::text;
    std::vector<ClientSession*> clients;
  };

  void release_throttled(MonotonicMs now_ms);

  void accept_next(Listener& listener);
  void on_accepted(Listener& listener, const asio::error_code& error, net::TcpSocket&& socket);
  void admit(Door door, const IpAddress& address, net::TcpSocket&& socket);
  ConnId next_id();
  void end_a_handshake(std::uint64_t newcomer_share);

  Connection* find(ConnId conn);
  ClientSession* find_client(ConnId conn);
  const std::vector<ClientSession*>& find_all(const std::shared_ptr<const std::vector<ConnId>>& list, ConnKind kind);
  std::vector<std::shared_ptr<Connection>> all_connections() const;
  /// `act` may end connections.
  void for_each_client(const std::function<void(ClientSession&)>& act);

  void start_ticks();
  void on_tick();
  void apply_revocations(MonotonicMs now_ms);
  void await_grace(std::uint32_t grace_ms);
  void close_all();
  void finish_if_drained();

  /// The form of the frames for connections that read compressed ones. Null: it is being made, and release() follows.
  SharedBytes compress(const Outgoing& one, std::uint64_t share);
  void release(const Outgoing& one, const SharedBytes& form);

  void flush();
  void flush_later();
  void flush_crowd();
  void report_all();

  const unsigned index_;
  ServerShared& shared_;
  LimitSettings limits_;
  std::size_t handshakes_max_ = 0;
  Pages pages_;
  bool is_local_only_ = false;
  std::optional<access::ProxySecret> proxy_secret_;
  TrustedProxies proxies_;
  std::shared_ptr<SSL_CTX> tls_;
  std::shared_ptr<const access::TokenChecker> tokens_;

  std::uint64_t revocations_version_ = 0;   // with which all connections were checked,
  MonotonicMs revocations_checked_ms_ = 0;  // and when

  ShardStats stats_;

  asio::io_context& io_;
  std::vector<std::unique_ptr<ClientProtocol>> protocols_;  // one for each endpoint
  std::unique_ptr<EventsProtocol> events_protocol_;
  std::vector<std::unique_ptr<Listener>> listeners_;
  SplitMap<ConnId, std::shared_ptr<Connection>> connections_;  // seeded, because clients decide which ids stay
  FairQueue queue_{kServeCreditUs};  // connections with received bytes, by the time that they have used in us
  ConnId served_ = 0;                // by the last serve_next()
  Throttle throttle_;
  std::set<Connection*> throttled_;                       // with received bytes, and not in queue_
  std::map<std::uint64_t, std::set<ConnId>> handshakes_;  // unfinished ones by share, each the oldest first
  ConnId last_conn_ = 0;
  Inflater inflater_;

  TimerWheel wheel_;
  asio::steady_timer tick_timer_;
  asio::steady_timer report_timer_;
  asio::steady_timer grace_timer_;

  std::array<Found, 8> found_;  // for lists with many recipients; emptied when a client ends
  std::size_t found_next_ = 0;
  Found found_once_;
  std::vector<Connection*> finding_;

  std::vector<ClientSession*> to_flush_;
  std::vector<ClientSession*> flushing_;
  std::deque<ConnId> crowd_;  // connections to flush after all others; some have ended
  bool crowd_due_ = false;    // flush_crowd() runs soon
  bool flush_due_ = false;    // flush() runs soon
  std::vector<ConnId> to_report_;
  std::vector<SendCredit> credits_;  // told with the next flush()
  bool report_due_ = false;

  bool draining_ = false;
  std::function<void()> finished_;
};

}  // namespace inkmesh::server
