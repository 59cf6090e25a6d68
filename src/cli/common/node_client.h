// How the commands talk to nodes: HTTP requests, and a WebSocket connection that moves to another node if it is lost.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "inkmesh/config.h"

namespace inkmesh::access {
class LinkTls;
}

namespace inkmesh::cli {

/// Where a node, or a load balancer, answers.
struct NodeUrl {
  NodeUrl() = default;
  NodeUrl(Address given_address, bool encrypted = false, std::string given_path = {})
      : address(std::move(given_address)), tls(encrypted), path(std::move(given_path)) {}

  std::string text() const;

  Address address;
  bool tls = false;
  std::string path;  ///< in front of /ws and /status, without a slash at its end
  /// The certificate is not checked. Only for questions whose answer need not be believed.
  bool any_certificate = false;
};

/// Parses "http://127.0.0.1:8081", "wss://draw.example.org/ws" or "ws1.example.org:8081". The names of pages and the query
/// are ignored, so that an address can be copied from a browser. The default port is that of the scheme. Throws
/// UsageError.
NodeUrl parse_url(const std::string& url);

/// Another node's address as /status has it: a host and port, or a URL. `current`: the node that was asked. Nothing if it is
/// neither.
std::optional<NodeUrl> advertised_url(const std::string& text, const NodeUrl& current);

/// The certificate at an address has expired, or is not valid yet, by this machine's clock. Nothing else is wrong with it.
class CertificateOutOfDate : public std::runtime_error {
 public:
  CertificateOutOfDate(const std::string& address, bool has_expired);

  /// What it means for users, and what to do. `owner`: the node's id or address.
  static std::string explain(const std::string& owner, bool has_expired);

  const bool has_expired;
};

struct HttpAnswer {
  int status = 0;
  std::string content_type;
  std::string body;
  bool complete = true;  ///< false: nodes that do not answer may have more of the document

  /// The node's explanation of an error; empty: none.
  std::string message() const;
};

/// Why a node refuses a request that needs the right admin, and what to do. `action`: such as "delete drawings". `needs`: such as
/// "this token may not delete drawing_demo: it needs the right admin".
std::string refusal_of(const HttpAnswer& answer, const std::string& url, const std::string& action,
                       const std::string& needs);

enum class HttpSize {
  small,  ///< the answer has at most 64 MiB, and the timeout is for the whole request
  large,  ///< the answer has at most 4 GiB, and the request may take any time while 4 kB/s are transferred
};

/// GET over HTTP. Waits at most `timeout`, plus the time to resolve a host name. `token`: empty: none. Throws
/// std::runtime_error with the address and the reason. Certificates are checked against those of the system, or against
/// the file that the environment variable SSL_CERT_FILE names.
HttpAnswer http_get(const NodeUrl& url, const std::string& target, std::chrono::milliseconds timeout,
                    const std::string& token = {}, HttpSize size = HttpSize::small);

/// The same with DELETE.
HttpAnswer http_delete(const NodeUrl& url, const std::string& target, std::chrono::milliseconds timeout,
                       const std::string& token = {});

/// The same with POST and a body. Returns the answer also if the node refuses the body before it has read all of it.
HttpAnswer http_post(const NodeUrl& url, const std::string& target, const std::string& content_type,
                     const std::string& body, std::chrono::milliseconds timeout, const std::string& token = {},
                     HttpSize size = HttpSize::small);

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
  Clock::time_point received_at_;
  bool pinged_ = false;
};

}  // namespace inkmesh::cli
