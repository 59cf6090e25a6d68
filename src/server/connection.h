// One socket of a shard: whose it is, what it counts for in the server's limits, and the session that speaks on it.
//
// What has reached this machine is handled, also if the client is gone: a failed write, a silent client and an overfull outbox
// end only the writing (Transport::end_writing()). Reading continues at the usual pace to the end of the stream.
//
// A connection lives as long as its shard or a handler of Asio refers to it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <string_view>

#include "base/fair_queue.h"
#include "net/socket.h"
#include "server/client_memory.h"
#include "server/http.h"
#include "server/session.h"
#include "server/transport.h"

namespace inkmesh::server {

class ClientSession;
class HttpSession;
class Shard;

class Connection final : public Transport, public FairQueue::Member {
 public:
  /// Where a socket has come from.
  struct Origin {
    IpAddress address;
    bool is_proxy;  ///< a trusted one. Otherwise AddressCounts has counted `address`
    bool is_admin;  ///< it has arrived at ServerSettings::admin
  };

  Connection(Shard& shard, ConnId id, net::TcpSocket&& socket, const Origin& origin);
  ~Connection();

  /// Reads the header of the PROXY protocol if a proxy sends one, does the TLS handshake if the shard has a certificate, and then reads a
  /// request.
  void start();

  Shard& shard() const {
    return shard_;
  }
  /// Its shard and counter, as of a ConnKind::text connection.
  ConnId id() const {
    return id_;
  }
  /// Takes a new id. What the node sends to the old one is dropped.
  void renumber();

  // ---- the session ----

  /// Null: the connection has ended. Its socket may still be read for a while.
  Session* session() const {
    return session_.get();
  }
  /// Null: the session is of another kind.
  HttpSession* http() const;
  ClientSession* client() const {
    return client_;
  }
  /// Replaces the session. Returns the previous one, which the caller must keep or pass to retire().
  std::unique_ptr<HttpSession> switch_to(std::unique_ptr<ClientSession> client);
  /// Replaces a ClientSession, and retires it.
  void switch_back(std::unique_ptr<HttpSession> http);
  /// Destroys a former session once the present handler has returned.
  void retire(std::unique_ptr<Session> session) noexcept;

  /// Calls Session::check_deadlines() at this time, or earlier.
  void check_by(MonotonicMs due_ms);
  /// `tick`: of an entry in the timer wheel that is due.
  void check_deadlines(std::uint64_t tick, MonotonicMs now_ms);

  /// Ends the session. A client that is still sending can read what was written.
  void end();
  /// Ends the session and closes the socket at once. Unread input is lost.
  void cut();
  /// Runs a callback. An exception (out of memory) ends only this connection.
  template <typename Body>
  void guarded(Body&& body) {
    try {
      body();
    } catch (const std::exception&) {
      cut();
    }
  }

  // ---- the client's address ----

  /// Of the client, also behind a trusted proxy.
  const IpAddress& address() const {
    return address_;
  }
  /// The number that it shares with others, see share_of().
  std::uint64_t share() const {
    return share_;
  }
  /// The share of the socket's other end, which may be a proxy.
  std::uint64_t peer_share() const {
    return share_of(peer_);
  }
  bool is_admin() const {
    return is_admin_;
  }
  bool has_proxy_header() const {
    return has_proxy_header_;
  }
  /// True if the headers `X-Forwarded-*` of its requests are trusted.
  bool trusts_forwarded_headers() const {
    return counted_ == Counted::nobody || counted_ == Counted::forwarded;
  }
  /// If the header is trusted, the connection counts for the address that it names until end_request(). False at the limit.
  bool count_forwarded_address(std::string_view forwarded_for);

  // ---- the server's limits ----

  /// While it is true, the connection counts towards limits.handshakes, and may be cut to make room for another one.
  bool awaits_request() const {
    return awaits_request_;
  }
  void set_awaits_request(bool awaits);
  /// Takes one of limits.connections, until end_request(). False: none is free.
  bool take_place();
  /// Counts a long message that has not arrived completely, or a long cursor, in place of the last one. False: there is no memory for it.
  bool hold_bytes(std::size_t bytes);
  /// Gives back the place, the bytes and the forwarded address.
  void end_request();

  /// Loads the memory that client() and a write need into the CPU's cache.
  void prefetch() const {
    Transport::prefetch();
    __builtin_prefetch(&client_);
  }

 private:
  /// Whom AddressCounts has counted for this connection.
  enum class Counted : std::uint8_t {
    nobody,     ///< a trusted proxy has named no client
    client,     ///< `address_`, as long as the socket is open
    forwarded,  ///< `address_`, for the present request
  };

  void on_readable(const asio::error_code& error) override;
  void run_handshake_step(std::function<void()> step) override;
  void on_encrypted() override;
  void on_received(MonotonicMs now_ms) override;
  void on_input(char* data, std::size_t size) override;
  void on_input_ended() override;
  void on_written() override;
  void on_socket_closed() override;

  void await_proxy_header(std::size_t bytes);
  void read_proxy_header();
  void start_stream();
  void end_session(bool at_once) noexcept;
  bool count_address(const IpAddress& client, Counted as);
  void set_address(const IpAddress& address);
  void release_place();

  ClientSession* client_ = nullptr;  // `session_`, if it is one
  std::unique_ptr<Session> session_;
  Shard& shard_;
  ConnId id_;
  std::uint64_t share_ = 0;
  std::uint64_t tick_ = 0;                       // of its valid entry in the timer wheel; 0: it has none
  std::unique_ptr<ClientMemory::Hold> message_;  // see hold_bytes(); null: no bytes
  const IpAddress peer_;
  IpAddress address_{};
  Counted counted_;
  const bool is_admin_;
  bool has_proxy_header_ = false;
  bool awaits_request_ = false;
  bool holds_place_ = false;
};

}  // namespace inkmesh::server
