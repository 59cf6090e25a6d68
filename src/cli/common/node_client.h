// How the commands talk to nodes: HTTP requests, and a WebSocket connection that moves to another node if it is lost.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/common/node_http.h"
#include "cli/common/node_url.h"
#include "inkmesh/config.h"

namespace inkmesh::access {
class LinkTls;
}

namespace inkmesh::cli {

/// Connects to the mesh address of a node. Returns the key that the process there has proved; empty if links are not encrypted:
/// then `tls` is null. Throws std::runtime_error with the address and the reason.
std::string key_at(const Address& mesh, const access::LinkTls* tls, std::chrono::milliseconds timeout);

class WebSocket;

/// A session of the client protocol. After a lost connection, connect() finds another node of the cluster; what has to
/// be sent again is the caller's decision. All work happens on the caller's thread within these functions.
class ClusterConnection {
 public:
  struct Settings {
    NodeUrl url;         ///< of a node or a load balancer
    bool stay = false;   ///< use only this address, because it is a load balancer's
    std::string client;  ///< the client's name; empty: the node chooses one
    std::string token;   ///< empty: none
  };

  /// `report` gets a line for the operator when the connection is lost or found again.
  ClusterConnection(Settings settings, std::function<void(const std::string&)> report);
  ~ClusterConnection();

  /// Connects and waits for the node's welcome. The first call tries the given address once, and the other nodes if that one takes no
  /// clients. Later calls try all known nodes for up to 60 s. Throws std::runtime_error if no node answers.
  void connect();

  bool is_open() const;
  /// The node of the last connect().
  const NodeUrl& url() const {
    return url_;
  }
  /// Strokes per second that can be sent: a little less than the node accepts. `per_s_max`: no more than these; 0: no limit.
  double publish_rate(double per_s_max) const;
  /// The longest message that the node accepts.
  std::size_t message_bytes() const {
    return message_bytes_;
  }
  unsigned reconnects() const {
    return reconnects_;
  }

  /// Queues a message. It is sent during receive() and close(). Ignored if the connection is lost.
  void send(const std::string& text);
  std::size_t unsent_bytes() const;

  /// The next message about channels, or nothing after `timeout`. Also nothing if the connection is lost: is_open() is
  /// false then. A connection is lost after 20 s of silence.
  std::optional<std::string> receive(std::chrono::milliseconds timeout);

  /// Sends what is queued and closes the connection.
  void close();

 private:
  using Clock = std::chrono::steady_clock;

  void connect_first();
  void connect_to(const NodeUrl& url, std::chrono::milliseconds timeout);
  void learn_urls(const NodeUrl& current);
  void lose(const std::string& reason);

  Settings settings_;
  std::function<void(const std::string&)> report_;
  NodeUrl url_;
  std::vector<NodeUrl> urls_;  ///< the given one first
  std::size_t next_ = 0;       ///< index of the one to try next
  bool was_connected_ = false;
  unsigned reconnects_ = 0;
  std::unique_ptr<WebSocket> socket_;
  std::string node_;
  double publish_per_s_ = 0;  ///< that the node accepts from this connection; 0: unknown
  std::size_t message_bytes_ = 0;
  Clock::time_point received_at_;
  bool pinged_ = false;
};

}  // namespace inkmesh::cli
