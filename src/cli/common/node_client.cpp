// Plain sockets: linking libcurl would cost every node process 6 MB of resident memory.
#include "cli/common/node_client.h"

#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <deque>
#include <stdexcept>
#include <string_view>
#include <thread>
#include <utility>

#include "access/openssl.h"
#include "access/tls.h"
#include "base/cluster_config.h"
#include "base/descriptor.h"
#include "base/json_writer.h"
#include "base/websocket_frame.h"
#include "cli/common/json_slice.h"
#include "cli/common/usage_error.h"
#include "config/config_values.h"

namespace inkmesh::cli {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr std::size_t kHeadBytesMax = std::size_t{64} << 10;
constexpr std::size_t kSmallBodyMiBMax = 64;
constexpr std::size_t kLargeBodyMiBMax = 4'096;
/// See HttpSize::large.
constexpr std::chrono::microseconds kTimePerByte{250};
/// Nodes send batches of at most 256 KiB.
constexpr std::size_t kMessageBytesMax = std::size_t{4} << 20;

constexpr milliseconds kFirstTimeout{10'000};
constexpr milliseconds kTimeout{2'000};
constexpr milliseconds kSearchTimeout{60'000};
constexpr milliseconds kPauseMin{50};
constexpr milliseconds kPauseMax{2'000};
constexpr milliseconds kPingAfter{10'000};
constexpr milliseconds kLostAfter{20'000};
constexpr std::size_t kUrlsMax = 1'000;

/// Checks the certificates of nodes.
SSL_CTX* client_tls() {
  static SSL_CTX* const context = [] {
    SSL_CTX* made = SSL_CTX_new(TLS_client_method());
    SSL_CTX_set_default_verify_paths(made);
    SSL_CTX_set_verify(made, SSL_VERIFY_PEER, nullptr);
    SSL_CTX_set_mode(made, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    return made;
  }();
  return context;
}

/// Why a certificate is not accepted, and what to do.
std::string certificate_refusal(long verdict) {
  const std::string reason = std::string("its certificate is not accepted: ") + X509_verify_cert_error_string(verdict);
  switch (verdict) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
      return reason + ". SSL_CERT_FILE can name a file with more authorities";
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return reason + ". Use an address that the certificate names";
    default:
      return reason;
  }
}

/// For https: the certificate must be that of the host.
access::SslPtr connection_to(const NodeUrl& url) {
  const std::string& host = url.address.host;
  access::SslPtr ssl(SSL_new(client_tls()));
  if (url.any_certificate) SSL_set_verify(ssl.get(), SSL_VERIFY_NONE, nullptr);
  SSL_set_tlsext_host_name(ssl.get(), host.c_str());
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl.get()), host.c_str()) != 1)
    SSL_set1_host(ssl.get(), host.c_str());
  return ssl;
}

/// A TCP connection, with TLS for https. All functions throw std::runtime_error with the address and the reason.
class Socket {
 public:
  Socket(const Address& address, Clock::time_point deadline) : name_(format_address(address)) {
    connect_to(address, deadline);
  }
  Socket(const NodeUrl& url, Clock::time_point deadline) : Socket(url.address, deadline) {
    if (url.tls) secure(connection_to(url), deadline);
  }

  const std::string& name() const {
    return name_;
  }

  [[noreturn]] void fail(const std::string& reason) const {
    throw std::runtime_error(name_ + ": " + reason);
  }

  void secure(access::SslPtr connection, Clock::time_point deadline) {
    ssl_ = std::move(connection);
    SSL* const ssl = ssl_.get();
    SSL_set_fd(ssl, descriptor_.get());
    for (;;) {
      const int reason = access::tls_call(ssl, [&] { return SSL_connect(ssl); }).error;
      if (reason == SSL_ERROR_NONE) break;
      if (reason != SSL_ERROR_WANT_READ && reason != SSL_ERROR_WANT_WRITE) {
        const long verdict = SSL_get_verify_result(ssl);
        if (verdict == X509_V_ERR_CERT_HAS_EXPIRED || verdict == X509_V_ERR_CERT_NOT_YET_VALID) {
          throw CertificateOutOfDate(name_, verdict == X509_V_ERR_CERT_HAS_EXPIRED);
        }
        fail(verdict == X509_V_OK ? "no TLS connection: " + access::openssl_error() : certificate_refusal(verdict));
      }
      if (!wait(reason == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT, deadline)) fail("no answer in time");
    }
  }

  /// Waits for poll()'s `events`. False at the deadline.
  bool wait(short events, Clock::time_point deadline) const {
    if ((events & POLLIN) != 0 && may_have_more_) return true;
    pollfd entry{descriptor_.get(), events, 0};
    const auto left = std::chrono::ceil<milliseconds>(deadline - Clock::now()).count();
    const int ready = ::poll(&entry, 1, static_cast<int>(std::max<std::int64_t>(left, 0)));
    if (ready < 0 && errno != EINTR) fail(std::strerror(errno));
    return ready != 0;
  }

  /// Sends what the socket takes now. Returns how many bytes that were.
  std::size_t send_some(std::string_view text) const {
    if (ssl_) {
      const int size = static_cast<int>(std::min<std::size_t>(text.size(), INT_MAX));
      const access::TlsResult sent =
          access::tls_call(ssl_.get(), [&] { return SSL_write(ssl_.get(), text.data(), size); });
      if (sent.bytes == 0) check_tls(sent.error);
      return sent.bytes;
    }
    const ssize_t sent = ::send(descriptor_.get(), text.data(), text.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN && errno != EINTR) fail(std::strerror(errno));
    return sent > 0 ? static_cast<std::size_t>(sent) : 0;
  }

  /// Appends the received bytes to `text`. False at the end of the stream.
  bool receive_some(std::string& text) const {
    std::array<char, 65536> buffer{};
    if (ssl_) {
      const access::TlsResult got = access::tls_call(
          ssl_.get(), [&] { return SSL_read(ssl_.get(), buffer.data(), static_cast<int>(buffer.size())); });
      may_have_more_ = got.bytes > 0;
      text.append(buffer.data(), got.bytes);
      return got.bytes > 0 || check_tls(got.error);
    }
    const ssize_t got = ::recv(descriptor_.get(), buffer.data(), buffer.size(), 0);
    if (got > 0) text.append(buffer.data(), static_cast<std::size_t>(got));
    if (got < 0 && errno != EAGAIN && errno != EINTR) fail(std::strerror(errno));
    return got != 0;
  }

 private:
  void connect_to(const Address& address, Clock::time_point deadline) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    const int failed = ::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found);
    if (failed != 0) fail(::gai_strerror(failed));
    const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, &::freeaddrinfo);
    int error = ECONNREFUSED;
    for (const addrinfo* info = found; info != nullptr; info = info->ai_next) {
      error = try_to_connect(*info, deadline);
      if (error == 0) return;
    }
    fail(std::strerror(error));
  }

  /// False at the end of the stream; true: try again later.
  bool check_tls(int reason) const {
    if (reason == SSL_ERROR_WANT_READ || reason == SSL_ERROR_WANT_WRITE) return true;
    if (reason == SSL_ERROR_ZERO_RETURN) return false;
    if (reason == SSL_ERROR_SYSCALL && errno != 0) fail(std::strerror(errno));
    const std::string text = access::openssl_error();
    fail(text == "unexpected eof while reading" ? "the connection closed" : "the TLS connection has failed: " + text);
  }

  /// 0 or errno.
  int try_to_connect(const addrinfo& info, Clock::time_point deadline) {
    descriptor_ = Descriptor(::socket(info.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!descriptor_) return errno;
    if (::connect(descriptor_.get(), info.ai_addr, info.ai_addrlen) == 0) return 0;
    if (errno != EINPROGRESS) return errno;
    if (!wait(POLLOUT, deadline)) fail("no answer in time");
    int error = 0;
    socklen_t length = sizeof error;
    return ::getsockopt(descriptor_.get(), SOL_SOCKET, SO_ERROR, &error, &length) == 0 ? error : errno;
  }

  std::string name_;
  Descriptor descriptor_;
  access::SslPtr ssl_;  ///< null: not encrypted
  /// OpenSSL may have decrypted more than it has returned, which poll() does not see. SSL_has_pending() is no answer: it is
  /// true as long as a record is incomplete.
  mutable bool may_have_more_ = false;
};

/// The end of the time for one HTTP request.
class RequestDeadline {
 public:
  explicit RequestDeadline(milliseconds timeout, HttpSize size = HttpSize::small)
      : timeout_(timeout), size_(size), at_(Clock::now() + timeout) {}

  Clock::time_point at() const {
    return at_;
  }
  /// Waits until the socket is ready. Also a node that sends a byte now and then has to be done at the deadline.
  void wait_for(const Socket& socket, short events) const {
    if (Clock::now() >= at_ || !socket.wait(events, at_)) socket.fail("no answer in time");
  }
  void on_transferred(std::size_t bytes) {
    if (size_ == HttpSize::small) return;
    at_ = std::min<Clock::time_point>(at_ + kTimePerByte * static_cast<std::int64_t>(bytes), Clock::now() + timeout_);
  }

 private:
  milliseconds timeout_;
  HttpSize size_;
  Clock::time_point at_;
};

/// Sends a request until an answer starts, which is appended to `answer`. A node that refuses a body answers at once, and closes the
/// connection. The answer can still be read after that has made a write fail.
void send_request(const Socket& socket, std::string_view request, RequestDeadline& deadline, std::string& answer) {
  while (!request.empty() && answer.empty()) {
    deadline.wait_for(socket, POLLIN | POLLOUT);
    try {
      const std::size_t sent = socket.send_some(request);
      request.remove_prefix(sent);
      deadline.on_transferred(sent);
    } catch (const std::runtime_error&) {
      socket.receive_some(answer);
      if (answer.empty()) throw;
    }
    if (!request.empty() && answer.empty() && !socket.receive_some(answer)) return;
  }
}

/// Sends a request and reads the head of the answer. The bytes behind the head are in `rest`.
std::string exchange_heads(const Socket& socket, std::string_view request, RequestDeadline& deadline,
                           std::string& rest) {
  send_request(socket, request, deadline, rest);
  std::size_t end = std::string::npos;
  while ((end = rest.find("\r\n\r\n")) == std::string::npos) {
    if (rest.size() > kHeadBytesMax) socket.fail("this is not an HTTP server");
    deadline.wait_for(socket, POLLIN);
    if (!socket.receive_some(rest)) socket.fail("the connection closed before an answer");
  }
  std::string head = rest.substr(0, end + 2);
  rest.erase(0, end + 4);
  return head;
}

int status_of(const Socket& socket, std::string_view head) {
  const auto status =
      head.size() >= 12 && head.substr(0, 7) == "HTTP/1." ? config::parse_whole(head.substr(9, 3)) : std::nullopt;
  if (!status) socket.fail("this is not an HTTP server");
  return static_cast<int>(*status);
}

/// The value of a header; empty if it is missing. `name`: in small letters, as in "content-length".
std::string header_of(const std::string& head, const std::string& name) {
  std::string small = head;
  std::transform(small.begin(), small.end(), small.begin(),
                 [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; });
  const std::string begins = "\r\n" + name + ":";
  const std::size_t at = small.find(begins);
  if (at == std::string::npos) return {};
  const std::size_t begin = head.find_first_not_of(' ', at + begins.size());
  return head.substr(begin, head.find("\r\n", begin) - begin);
}

bool same(const NodeUrl& a, const NodeUrl& b) {
  return a.text() == b.text();
}

std::string authorization(const std::string& token) {
  return token.empty() ? "" : "Authorization: Bearer " + token + "\r\n";
}

/// Sends a request and reads the whole answer. `content`: the headers that describe a body, a blank line, and the body.
HttpAnswer exchange(const std::string& method, const NodeUrl& url, const std::string& target, milliseconds timeout,
                    const std::string& token, HttpSize size, const std::string& content = "\r\n") {
  RequestDeadline deadline(timeout, size);
  const Socket socket(url, deadline.at());
  HttpAnswer answer;
  const std::string head = exchange_heads(socket,
                                          method + " " + url.path + target + " HTTP/1.1\r\nHost: " + socket.name() +
                                              "\r\n" + authorization(token) + "Connection: close\r\n" + content,
                                          deadline, answer.body);
  answer.status = status_of(socket, head);
  answer.content_type = header_of(head, "content-type");
  answer.complete = header_of(head, "inkmesh-complete") != "false";
  const auto length = config::parse_whole(header_of(head, "content-length"));
  const std::size_t mib_max = size == HttpSize::small ? kSmallBodyMiBMax : kLargeBodyMiBMax;
  // A string that grows by doubling would need twice the memory.
  if (length && *length <= mib_max << 20U) answer.body.reserve(static_cast<std::size_t>(*length));
  while (!length || answer.body.size() < *length) {
    const std::size_t received = answer.body.size();
    if (received > mib_max << 20U) socket.fail("the answer is larger than " + std::to_string(mib_max) + " MiB");
    deadline.wait_for(socket, POLLIN);
    const bool is_open = socket.receive_some(answer.body);
    deadline.on_transferred(answer.body.size() - received);
    if (is_open) continue;
    if (length) socket.fail("the connection closed within the answer");
    break;
  }
  if (length) answer.body.resize(static_cast<std::size_t>(*length));
  return answer;
}

}  // namespace

CertificateOutOfDate::CertificateOutOfDate(const std::string& address, bool expired)
    : std::runtime_error(explain(address, expired)), has_expired(expired) {}

std::string CertificateOutOfDate::explain(const std::string& owner, bool has_expired) {
  return "The certificate of " + owner +
         (has_expired
              ? " has expired: browsers refuse it. Renew it: put the new certificate and its key in place of the "
                "old files. A node takes them within 10 s, without a restart."
              : " is not valid yet: browsers refuse it. Check the clock of this machine. If it is right, use "
                "another certificate.");
}

std::string HttpAnswer::message() const {
  const auto error = slice_object(body);
  return error ? error->text("message") : "";
}

std::string refusal_of(const HttpAnswer& answer, const std::string& url, const std::string& action,
                       const std::string& needs) {
  const std::string message = answer.message();
  const std::string reason = message.empty() ? "" : " (" + message + ")";
  if (answer.status == 401) return "the node wants a valid token with the right admin: --token names it" + reason;
  if (answer.status == 403) return needs + reason;
  if (answer.status != 404 && answer.status != 405) {
    return "the node answers with HTTP status " + std::to_string(answer.status) + reason;
  }
  return url + " cannot " + action + ": its release of inkmesh is too old, or it is not a node" + reason;
}

std::string NodeUrl::text() const {
  return (tls ? "https://" : "http://") + format_address(address) + path;
}

NodeUrl parse_url(const std::string& url) {
  constexpr const char* expected = ": expected http://host:port or https://host";
  NodeUrl parsed;
  std::string rest = url;
  if (const std::size_t scheme_end = rest.find("://"); scheme_end != std::string::npos) {
    const std::string scheme = rest.substr(0, scheme_end);
    parsed.tls = scheme == "https" || scheme == "wss";
    if (!parsed.tls && scheme != "http" && scheme != "ws") throw UsageError(url + expected);
    rest.erase(0, scheme_end + 3);
  }
  rest.erase(std::min(rest.find_first_of("?#"), rest.size()));
  if (const std::size_t slash = rest.find('/'); slash != std::string::npos) {
    // The part behind the last slash is a page, or /ws.
    parsed.path = rest.substr(slash, rest.rfind('/') - slash);
    rest.erase(slash);
  }
  const std::size_t colon = rest.rfind(':');
  const bool has_port = colon != std::string::npos && (rest.front() != '[' || rest.rfind(']') < colon);
  const auto address = config::parse_address(has_port ? rest : rest + (parsed.tls ? ":443" : ":80"));
  if (!address) throw UsageError(url + expected);
  parsed.address = *address;
  return parsed;
}

std::optional<NodeUrl> advertised_url(const std::string& text, const NodeUrl& current) {
  try {
    if (text.find("://") != std::string::npos) return parse_url(text);
  } catch (const UsageError&) {
    return std::nullopt;
  }
  const auto address = config::parse_address(text);
  return address ? std::optional(NodeUrl(*address, current.tls)) : std::nullopt;
}

HttpAnswer http_get(const NodeUrl& url, const std::string& target, milliseconds timeout, const std::string& token,
                    HttpSize size) {
  return exchange("GET", url, target, timeout, token, size);
}

HttpAnswer http_delete(const NodeUrl& url, const std::string& target, milliseconds timeout, const std::string& token) {
  return exchange("DELETE", url, target, timeout, token, HttpSize::small);
}

HttpAnswer http_post(const NodeUrl& url, const std::string& target, const std::string& content_type,
                     const std::string& body, milliseconds timeout, const std::string& token, HttpSize size) {
  const std::string about =
      "Content-Type: " + content_type + "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n";
  return exchange("POST", url, target, timeout, token, size, about + body);
}

std::string key_at(const Address& mesh, const access::LinkTls* tls, milliseconds timeout) {
  const auto deadline = Clock::now() + timeout;
  Socket socket(mesh, deadline);
  if (tls == nullptr) return {};
  access::SslPtr connection(SSL_new(tls->context()));
  SSL* const ssl = connection.get();
  socket.secure(std::move(connection), deadline);
  SSL_shutdown(ssl);
  return access::proved_key(ssl);
}

/// The node runs, and sends clients to other nodes.
struct TakesNoClients : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// A WebSocket connection with the subprotocol inkmesh.v1.
class WebSocket {
 public:
  /// Throws std::runtime_error with the address and the reason.
  WebSocket(const NodeUrl& url, milliseconds timeout) : socket_(url, Clock::now() + timeout) {
    // The key and its answer are the example of RFC 6455.
    constexpr const char* kKey = "dGhlIHNhbXBsZSBub25jZQ==";
    constexpr const char* kAccept = "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=";
    RequestDeadline deadline(timeout);
    const std::string head = exchange_heads(
        socket_,
        "GET " + url.path + "/ws HTTP/1.1\r\nHost: " + socket_.name() +
            "\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: " + kKey +
            "\r\nSec-WebSocket-Protocol: inkmesh.v1\r\n\r\n",
        deadline, input_);
    const int status = status_of(socket_, head);
    if (status == 503) {
      throw TakesNoClients(socket_.name() +
                           ": no WebSocket: HTTP status 503. The node takes no clients: inkmesh status says why");
    }
    if (status != 101) socket_.fail("no WebSocket: HTTP status " + std::to_string(status));
    if (head.find(kAccept) == std::string::npos) socket_.fail("this is not a WebSocket server");
    take_frames();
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

  void send(std::string_view text) {
    if (open_) append_client_frame(websocket::Opcode::text, text, output_);
  }

  std::optional<std::string> receive(milliseconds timeout) {
    const auto deadline = Clock::now() + timeout;
    while (messages_.empty() && transfer(deadline)) {
    }
    if (messages_.empty()) return std::nullopt;
    std::string message = std::move(messages_.front());
    messages_.pop_front();
    return message;
  }

  void close(milliseconds timeout) {
    constexpr std::string_view kNormalClosure("\x03\xe8", 2);
    if (open_) append_client_frame(websocket::Opcode::close, kNormalClosure, output_);
    const auto deadline = Clock::now() + timeout;
    while (transfer(deadline)) {
    }
  }

 private:
  /// Waits until the socket is ready, then sends and receives once. False if the connection has ended, or at the deadline.
  bool transfer(Clock::time_point deadline) {
    if (!open_) return false;
    try {
      if (!socket_.wait(output_.empty() ? POLLIN : POLLIN | POLLOUT, deadline)) return false;
      if (!output_.empty()) output_.erase(0, socket_.send_some(output_));
      if (!socket_.receive_some(input_)) end("the connection closed");
      take_frames();
    } catch (const std::runtime_error& error) {
      end(error.what());
    }
    return open_ && Clock::now() < deadline;
  }

  void take_frames() {
    std::size_t at = 0;
    std::size_t used = 0;
    websocket::Frame frame;
    auto parsed = websocket::Parsed::frame;
    while (true) {
      parsed = websocket::parse_frame(input_.data() + at, input_.size() - at, kMessageBytesMax, frame, used);
      if (parsed != websocket::Parsed::frame) break;
      take(frame);
      at += used;
    }
    input_.erase(0, at);
    if (parsed == websocket::Parsed::invalid) end("invalid WebSocket frame");
  }

  void take(const websocket::Frame& frame) {
    switch (frame.opcode) {
      case websocket::Opcode::ping:
        append_client_frame(websocket::Opcode::pong, frame.payload, output_);
        return;
      case websocket::Opcode::close:
        end("closed by the node" +
            (frame.payload.size() > 2 ? " (" + std::string(frame.payload.substr(2)) + ")" : std::string()));
        return;
      case websocket::Opcode::text:
      case websocket::Opcode::continuation:
        message_ += frame.payload;
        if (message_.size() > kMessageBytesMax) end("a message is larger than 4 MiB");
        if (frame.fin) messages_.push_back(std::exchange(message_, {}));
        return;
      default:
        return;
    }
  }

  /// The first reason counts.
  void end(const std::string& reason) {
    if (open_) end_reason_ = reason;
    open_ = false;
  }

  Socket socket_;
  bool open_ = true;
  std::string end_reason_;
  std::string input_;
  std::string output_;
  std::string message_;  ///< fragments of an unfinished message
  std::deque<std::string> messages_;
};

ClusterConnection::ClusterConnection(Settings settings, std::function<void(const std::string&)> report)
    : settings_(std::move(settings)), report_(std::move(report)), urls_{settings_.url} {}

ClusterConnection::~ClusterConnection() = default;

void ClusterConnection::connect() {
  if (!was_connected_) {
    connect_first();
    was_connected_ = true;
    return;
  }
  const auto deadline = Clock::now() + kSearchTimeout;
  milliseconds pause = kPauseMin;
  for (std::size_t tries = 1;; ++tries) {
    const NodeUrl url = urls_[next_++ % urls_.size()];
    try {
      connect_to(url, kTimeout);
      ++reconnects_;
      report_("connected to " + node_ + " at " + format_address(url.address));
      return;
    } catch (const std::runtime_error& error) {
      if (Clock::now() >= deadline) throw std::runtime_error(std::string("no node answers: ") + error.what());
    }
    // Pause only after all addresses have been tried.
    if (tries % urls_.size() != 0) continue;
    std::this_thread::sleep_for(pause);
    pause = std::min(pause * 2, kPauseMax);
  }
}

/// A full node takes no clients, and the commands that make room must work all the same.
void ClusterConnection::connect_first() {
  try {
    connect_to(settings_.url, kFirstTimeout);
  } catch (const TakesNoClients&) {
    if (!settings_.stay) learn_urls(settings_.url);
    for (const NodeUrl& url : std::vector<NodeUrl>(urls_.begin() + 1, urls_.end())) {
      try {
        return connect_to(url, kTimeout);
      } catch (const std::runtime_error& error) {
        report_(error.what());
      }
    }
    throw;
  }
}

void ClusterConnection::connect_to(const NodeUrl& url, milliseconds timeout) {
  auto socket = std::make_unique<WebSocket>(url, timeout);
  JsonWriter hello;
  hello.begin_object().member("type", "hello");
  if (!settings_.client.empty()) hello.member("client", settings_.client);
  if (!settings_.token.empty()) hello.member("token", settings_.token);
  socket->send(hello.end_object().take());
  const std::string name = format_address(url.address);
  const auto deadline = Clock::now() + timeout;
  std::optional<JsonObject> welcome;
  std::string message;
  while (!welcome || welcome->text("type") != "welcome") {
    const auto left = std::chrono::duration_cast<milliseconds>(deadline - Clock::now());
    auto received = socket->receive(std::max(left, milliseconds::zero()));
    if (!received)
      throw std::runtime_error(name + ": " + (socket->is_open() ? "no answer in time" : socket->end_reason()));
    message = std::move(*received);
    welcome = slice_object(message);
    if (welcome && welcome->text("type") == "error") {
      throw std::runtime_error(name + ": " + welcome->text("code") + ": " + welcome->text("message"));
    }
  }
  url_ = url;
  node_ = welcome->text("node");
  const auto limits = slice_object(welcome->raw("limits"));
  publish_per_s_ = limits ? static_cast<double>(limits->number("publish_per_s").value_or(0)) : 0;
  socket_ = std::move(socket);
  received_at_ = Clock::now();
  pinged_ = false;
  if (!settings_.stay) learn_urls(url);
}

void ClusterConnection::learn_urls(const NodeUrl& current) {
  HttpAnswer answer;
  try {
    answer = http_get(current, "/status", kTimeout, settings_.token);
  } catch (const std::runtime_error& error) {
    report_(std::string("the addresses of the other nodes are unknown: ") + error.what());
    return;
  }
  const auto status = slice_object(answer.body);
  const auto nodes = status ? slice_array(status->raw("nodes")) : std::nullopt;
  if (!nodes) return;
  urls_ = {settings_.url};
  for (const std::string_view raw : *nodes) {
    const auto node = slice_object(raw);
    const auto url = node ? advertised_url(node->text("client"), current) : std::nullopt;
    const auto is_same = [&](const NodeUrl& known) { return same(known, *url); };
    if (!url || urls_.size() >= kUrlsMax) continue;
    if (std::none_of(urls_.begin(), urls_.end(), is_same)) urls_.push_back(*url);
  }
  // If this node is lost, the others are tried first.
  const auto at = std::find_if(urls_.begin(), urls_.end(), [&](const NodeUrl& url) { return same(url, current); });
  next_ = static_cast<std::size_t>(at - urls_.begin()) + 1;
}

double ClusterConnection::publish_rate(double per_s_max) const {
  constexpr double part_used = 0.95;
  constexpr double if_unknown = 100;
  const double accepted = publish_per_s_ > 0 ? publish_per_s_ * part_used : if_unknown;
  return per_s_max > 0 ? std::min(per_s_max, accepted) : accepted;
}

bool ClusterConnection::is_open() const {
  return socket_ != nullptr;
}

void ClusterConnection::send(const std::string& text) {
  if (socket_) socket_->send(text);
}

std::size_t ClusterConnection::unsent_bytes() const {
  return socket_ ? socket_->unsent_bytes() : 0;
}

std::optional<std::string> ClusterConnection::receive(milliseconds timeout) {
  if (!socket_) return std::nullopt;
  auto message = socket_->receive(timeout);
  if (!message) {
    const auto silence = Clock::now() - received_at_;
    if (!socket_->is_open()) {
      lose(socket_->end_reason());
    } else if (silence >= kLostAfter) {
      lose("no message for 20 s");
    } else if (silence >= kPingAfter && !std::exchange(pinged_, true)) {
      socket_->send(R"({"type":"ping"})");
    }
    return std::nullopt;
  }
  received_at_ = Clock::now();
  pinged_ = false;
  // Only short messages can be pong, welcome or goaway: others need not be parsed here.
  constexpr std::size_t kShortBytesMax = 512;
  if (message->size() > kShortBytesMax) return message;
  const auto object = slice_object(*message);
  const std::string type = object ? object->text("type") : "";
  if (type == "pong" || type == "welcome") return std::nullopt;
  if (type == "goaway") {
    socket_->close(kTimeout);
    lose("the node is stopping");
    return std::nullopt;
  }
  return message;
}

void ClusterConnection::lose(const std::string& reason) {
  report_("lost the connection to " + node_ + ": " + reason);
  socket_.reset();
}

void ClusterConnection::close() {
  if (socket_) socket_->close(kTimeout);
  socket_.reset();
}

}  // namespace inkmesh::cli
