// All WebSockets and event streams of the load generator, on one thread with one epoll.
//
// Open connections need no allocations: all reads use one large buffer. Only the beginning of an incomplete frame is
// stored with its connection. An event stream reuses a buffer of its own.
#pragma once

#include <netinet/in.h>

#include <cstdint>
#include <deque>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "common/websocket.h"
#include "generator/dialect.h"
#include "load/event_stream.h"
#include "generator/marker.h"

namespace inkmesh::bench {

/// The run cannot continue, or its results would be invalid.
struct RunFailed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

class Fleet;

/// One client.
struct Connection {
  enum class State : std::uint8_t { closed, connecting, upgrading, greeting, ready };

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
  std::string followed;       ///< the channel of an event stream (Fleet::follow); empty for a WebSocket
  EventStream events;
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
  virtual void lost(Connection& connection, const std::string& why);
};

class Fleet {
 public:
  /// `urls`: the addresses of the nodes. The dialect and the listener must outlive the fleet.
  Fleet(const std::vector<std::string>& urls, const Dialect& dialect, Listener& listener);
  ~Fleet();
  Fleet(const Fleet&) = delete;
  Fleet& operator=(const Fleet&) = delete;

  /// Opens a connection to a node. It waits while too many others are opening.
  /// `small`: use the smallest receive buffer, so that the server soon notices that the client does not read.
  Connection& open(std::uint32_t node, std::string client, bool small = false);
  /// Like open() and subscribe(), but with an event stream of inkmesh, which cannot send. `channel` is not escaped.
  Connection& follow(std::uint32_t node, std::string client, std::string channel, bool small = false);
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
  void drop(Connection& connection, const std::string& why);
  void forget(Connection& connection);
  void watch(Connection& connection);
  void readable(Connection& connection);
  std::size_t parse(Connection& connection, char* bytes, std::size_t size, std::uint64_t now);
  std::size_t read_upgrade(Connection& connection, std::string_view bytes);
  void read_events(Connection& connection, std::string_view bytes, std::uint64_t now);
  void greet(Connection& connection);
  void become_ready(Connection& connection);
  void read_message(Connection& connection, std::string_view message, std::uint64_t now);
  void send(Connection& connection, std::string_view message);

  const Dialect& dialect_;
  Listener& listener_;
  Opcode message_opcode_;
  std::vector<std::string> hosts_;
  std::vector<sockaddr_in> addresses_;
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
