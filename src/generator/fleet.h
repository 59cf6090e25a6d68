// WebSockets and event streams of the load generator, with or without TLS, on one thread with one epoll.
//
// Open connections need no allocations: all reads use one large buffer. Only the beginning of an incomplete frame is
// stored with its connection. An event stream reuses a buffer of its own.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/websocket_frame.h"
#include "generator/dialect.h"
#include "generator/marker.h"
#include "generator/net.h"
#include "generator/tls_session.h"

namespace inkmesh::bench {

/// The run cannot continue, or its results would be invalid.
struct RunFailed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// How Loss::why begins if the server gave no reason.
inline constexpr const char* kClosedByServer = "the server closed it";

/// Why a connection has ended, or did not open.
struct Loss {
  std::string why;
  int error = 0;            ///< the errno of a connection that could not be made
  std::string answer = {};  ///< the beginning of an HTTP response that has refused the handshake
};

struct ConnectionLost : RunFailed {
  using RunFailed::RunFailed;
};

struct RequestRefused : RunFailed {
  RequestRefused(const std::string& client, std::string_view message)
      : RunFailed("the server refused a request of " + client + ": " + std::string(message.substr(0, 200))),
        answer(message) {}

  std::string answer;
};

/// A node or a load balancer.
struct Target {
  Endpoint endpoint;
  std::string path;  ///< in front of the dialect's
  /// The handshake's headers for the connection with this index, at least Host. Each ends with a line end.
  std::function<std::string(std::uint32_t index)> headers;
  std::shared_ptr<ssl_ctx_st> tls;  ///< null: none
  std::string tls_host;             ///< for which the certificate must be
  /// On loopback, further local addresses may be used. Only for servers that limit no address.
  bool spreads_sources = false;
};

/// An HTTP response from which a client reads messages, in place of a WebSocket. Its functions may throw std::runtime_error.
class MessageStream {
 public:
  virtual ~MessageStream() = default;
  /// `headers`: those of the target.
  virtual std::string request(const std::string& headers) const = 0;
  /// `head`: from the status line to the last header.
  virtual bool is_accepted(std::string_view head) const = 0;
  /// Takes the next bytes of the body, and passes on the messages that they complete. False at the end of the body.
  virtual bool read(std::string_view bytes, const std::function<void(std::string_view)>& take) = 0;
};

/// One client.
struct Connection {
  enum class State : std::uint8_t { closed, connecting, securing, upgrading, greeting, ready };

  int fd = -1;
  State state = State::closed;
  bool wants_write = false;
  bool silent = false;  ///< does not read from its socket (Fleet::stop_reading)
  std::uint32_t index = 0;
  std::uint32_t node = 0;
  std::uint64_t last_id = 0;  ///< of the last request with an id
  std::string client;         ///< client name
  std::string input;          ///< the beginning of an incomplete frame
  std::string output;         ///< unsent data
  bool small = false;         ///< has a small receive buffer (Fleet::open)
  std::string fragments;      ///< of an incomplete message
  std::optional<TlsSession> tls;
  std::unique_ptr<MessageStream> stream;  ///< null for a WebSocket
};

/// The events of the connections. Each workload implements them.
class Listener {
 public:
  virtual ~Listener() = default;
  /// A WebSocket is open, and requests may be sent.
  virtual void ready(Connection& connection) = 0;
  virtual void subscribed(Connection& connection, std::uint64_t now) = 0;
  virtual void acked(Connection& connection, std::uint64_t now) = 0;
  virtual void delivered(Connection& connection, const Mark& mark, std::uint64_t now) = 0;
  /// Called for every message after ready(), before the dialect reads it. True if the message needs no further
  /// handling.
  virtual bool message(Connection&, std::string_view /*text*/, std::uint64_t /*now*/) {
    return false;
  }
  /// The server closed or refused the connection. The default implementation ends the run.
  virtual void lost(Connection& connection, const Loss& loss);
};

class Fleet {
 public:
  /// A `node` is an index into `targets`. The dialect and the listener must outlive the fleet.
  Fleet(std::vector<Target> targets, const Dialect& dialect, Listener& listener);
  ~Fleet();
  Fleet(const Fleet&) = delete;
  Fleet& operator=(const Fleet&) = delete;

  /// Opens a connection to a node. It waits while too many others are opening.
  /// `small`: use the smallest receive buffer, so that the server soon notices that the client does not read.
  Connection& open(std::uint32_t node, std::string client, bool small = false);
  /// Like open() and subscribe(), but the connection cannot send, and cannot be reopened.
  Connection& follow(std::uint32_t node, std::string client, std::unique_ptr<MessageStream> stream, bool small = false);
  /// Opens none of the connections that still wait, and returns them.
  std::deque<Connection*> cancel_waiting() {
    return std::exchange(waiting_, {});
  }
  /// Closes a connection, in any state, and opens it again at the given node.
  void reopen(Connection& connection, std::uint32_t node);
  void close(Connection& connection);

  void subscribe(Connection& connection, std::string_view channel);
  /// Subscribes to the strokes after a cursor. Throws RunFailed if the dialect has no cursors.
  void resume(Connection& connection, std::string_view channel, std::string_view cursor);
  /// Adds a publish to the unsent data. flush() sends it.
  void publish(Connection& connection, std::uint64_t op, std::string_view channel, std::string_view data);
  /// Adds any message to the unsent data. flush() sends it.
  void send_text(Connection& connection, std::string_view message) {
    send(connection, message);
  }
  /// Sends the unsent data.
  void flush(Connection& connection);

  void stop_reading(Connection& connection);
  void start_reading(Connection& connection);
  /// After stop_reading(): drops the data that has arrived, without copying it. The connection cannot read frames again.
  void discard(Connection& connection);

  /// Waits for events for at most `wait_ns`, and handles them.
  void turn(std::uint64_t wait_ns);

  std::size_t size() const {
    return connections_.size();
  }
  Connection& at(std::size_t index) {
    return *connections_[index];
  }
  /// The number of connections that are not ready yet.
  std::size_t unfinished() const {
    return waiting_.size() + opening_;
  }
  std::uint64_t bytes_read() const {
    return bytes_read_;
  }

  /// Sets how many connections may be opening at a time. The default is 64.
  void set_opening(std::size_t limit) {
    opening_limit_ = limit;
  }

 private:
  void start_waiting();
  void connect(Connection& connection);
  void finish_connect(Connection& connection);
  void secure(Connection& connection);
  void request(Connection& connection);
  void want_write(Connection& connection, bool wants_write);
  void drop(Connection& connection, const Loss& loss);
  void forget(Connection& connection);
  void watch(Connection& connection);
  bool read_once(Connection& connection);
  std::size_t parse(Connection& connection, char* bytes, std::size_t size, std::uint64_t now);
  std::size_t read_upgrade(Connection& connection, std::string_view bytes);
  void read_frame(Connection& connection, const websocket::Frame& frame, std::uint64_t now);
  void greet(Connection& connection);
  void become_ready(Connection& connection);
  void read_message(Connection& connection, std::string_view message, std::uint64_t now);
  void send(Connection& connection, std::string_view message);

  const Dialect& dialect_;
  Listener& listener_;
  websocket::Opcode message_opcode_;
  const std::vector<Target> targets_;
  std::vector<std::unique_ptr<Connection>> connections_;
  std::deque<Connection*> waiting_;
  std::size_t opening_ = 0;
  std::size_t opening_limit_ = 64;
  int epoll_ = -1;
  std::uint64_t bytes_read_ = 0;
  std::vector<char> buffer_;
  std::string message_;
};

}  // namespace inkmesh::bench
