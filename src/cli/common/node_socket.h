// A WebSocket connection to a node. libcurl makes the connection. The handshake and the frames are ours, because Debian 12's libcurl
// has no WebSockets.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

#include "base/websocket_frame.h"
#include "cli/common/node_url.h"
#include "http_client/stream.h"

namespace inkmesh::cli {

/// The node runs, and sends clients to other nodes.
struct TakesNoClients : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// The headers that any request to this address has, each with its line end.
std::string site_headers(const NodeUrl& url);

/// The HTTP status in the first bytes of an answer; nothing if they are not HTTP.
std::optional<unsigned> http_status_of(std::string_view answer);

/// A connection with the subprotocol inkmesh.v1.
class WebSocket {
 public:
  /// Follows redirects. `has_token`: the caller will send a token. Throws std::runtime_error with the address and the reason,
  /// CertificateOutOfDate or TakesNoClients.
  WebSocket(NodeUrl url, std::chrono::milliseconds timeout, bool has_token);

  /// The address that has answered.
  const NodeUrl& url() const {
    return url_;
  }
  bool is_open() const {
    return open_;
  }
  /// Why the connection ended.
  const std::string& end_reason() const {
    return end_reason_;
  }
  std::size_t unsent_bytes() const {
    return output_.size();
  }

  /// Queues a message. It is sent during receive() and close().
  void send(std::string_view text);
  /// The next message; nothing after `timeout`, or if the connection has ended.
  std::optional<std::string> receive(std::chrono::milliseconds timeout);
  void close(std::chrono::milliseconds timeout);

 private:
  using Clock = std::chrono::steady_clock;

  unsigned shake_hands(std::chrono::milliseconds timeout);
  bool transfer(Clock::time_point deadline);
  void take_frames();
  void take(const websocket::Frame& frame);
  void end(const std::string& reason);

  NodeUrl url_;
  std::optional<http_client::Stream> stream_;
  bool open_ = true;
  std::string end_reason_;
  std::string input_;
  std::string output_;
  std::string message_;  ///< fragments of an unfinished message
  std::deque<std::string> messages_;
};

}  // namespace inkmesh::cli
