#include "cli/common/node_socket.h"

#include <poll.h>

#include <utility>

#include "base/cluster_config.h"
#include "cli/common/node_http.h"
#include "config/config_values.h"

namespace inkmesh::cli {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t kHeadBytesMax = std::size_t{64} << 10;
/// Nodes send batches of at most 256 KiB.
constexpr std::size_t kMessageBytesMax = std::size_t{4} << 20;

// The key and its answer are the example of RFC 6455.
constexpr const char* kSocketKey = "dGhlIHNhbXBsZSBub25jZQ==";
constexpr const char* kSocketAccept = "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=";

std::string handshake_for(const NodeUrl& url) {
  return "GET " + url.path + "/ws HTTP/1.1\r\n" + site_headers(url) +
         "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
         "Sec-WebSocket-Key: " +
         kSocketKey + "\r\nSec-WebSocket-Protocol: inkmesh.v1\r\n\r\n";
}

}  // namespace

std::string site_headers(const NodeUrl& url) {
  // As libcurl and browsers do, because proxies choose a server by this header.
  std::string host = format_address(url.address);
  if (url.address.port == (url.tls ? 443 : 80)) host.erase(host.rfind(':'));
  const std::string login = login_header(url);
  return "Host: " + host + "\r\n" + (login.empty() ? "" : login + "\r\n") + "User-Agent: inkmesh\r\n";
}

std::optional<unsigned> http_status_of(std::string_view answer) {
  const bool is_http = answer.size() >= 12 && answer.substr(0, 7) == "HTTP/1.";
  const auto status = is_http ? config::parse_whole(answer.substr(9, 3)) : std::nullopt;
  return status ? std::optional(static_cast<unsigned>(*status)) : std::nullopt;
}

WebSocket::WebSocket(NodeUrl url, milliseconds timeout, bool has_token) : url_(std::move(url)) {
  unsigned status = shake_hands(timeout);
  if (status / 100 == 3) {
    stream_.reset();
    url_ = after_redirects(url_, "/ws", timeout, has_token);
    status = shake_hands(timeout);
  }
  const std::string refusal = format_address(url_.address) + ": no WebSocket: HTTP status " + std::to_string(status);
  if (status == 503) throw TakesNoClients(refusal + ". The node accepts no clients: inkmesh status says why");
  if (status == 401) throw std::runtime_error(refusal + ". A proxy wants a valid password: https://USER:PASSWORD@HOST");
  if (status != 101) throw std::runtime_error(refusal);
  take_frames();
}

/// Connects to `url_`, and returns the HTTP status. The bytes behind the head of the answer stay in `input_`.
unsigned WebSocket::shake_hands(milliseconds timeout) {
  const auto deadline = Clock::now() + timeout;
  try {
    stream_.emplace(url_, timeout);
  } catch (const http_client::Failure& failure) {
    throw_explained(failure, url_);
  }
  std::string request = handshake_for(url_);
  input_.clear();
  std::size_t end = 0;
  while ((end = input_.find("\r\n\r\n")) == std::string::npos) {
    if (input_.size() > kHeadBytesMax) stream_->fail("this is not an HTTP server");
    if (Clock::now() >= deadline || !stream_->wait(request.empty() ? POLLIN : POLLOUT, deadline))
      stream_->fail("no answer in time");
    if (!request.empty()) {
      request.erase(0, stream_->send_some(request));
    } else if (!stream_->receive_some(input_)) {
      stream_->fail("the connection closed before an answer");
    }
  }
  const auto status = http_status_of(input_);
  if (!status) stream_->fail("this is not an HTTP server");
  if (*status == 101 && input_.find(kSocketAccept) > end) stream_->fail("this is not a WebSocket server");
  input_.erase(0, end + 4);
  return *status;
}

void WebSocket::send(std::string_view text) {
  if (open_) append_client_frame(websocket::Opcode::text, text, output_);
}

std::optional<std::string> WebSocket::receive(milliseconds timeout) {
  const auto deadline = Clock::now() + timeout;
  while (messages_.empty() && transfer(deadline)) {
  }
  if (messages_.empty()) return std::nullopt;
  std::string message = std::move(messages_.front());
  messages_.pop_front();
  return message;
}

void WebSocket::close(milliseconds timeout) {
  constexpr std::string_view kNormalClosure("\x03\xe8", 2);
  if (open_) append_client_frame(websocket::Opcode::close, kNormalClosure, output_);
  const auto deadline = Clock::now() + timeout;
  while (transfer(deadline)) {
  }
}

/// Waits until the socket is ready, then sends and receives once. False if the connection has ended, or at the deadline.
bool WebSocket::transfer(Clock::time_point deadline) {
  if (!open_) return false;
  try {
    if (!stream_->wait(output_.empty() ? POLLIN : POLLIN | POLLOUT, deadline)) return false;
    if (!output_.empty()) output_.erase(0, stream_->send_some(output_));
    if (!stream_->receive_some(input_)) end("the connection closed");
    take_frames();
  } catch (const std::runtime_error& error) {
    end(error.what());
  }
  return open_ && Clock::now() < deadline;
}

void WebSocket::take_frames() {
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

void WebSocket::take(const websocket::Frame& frame) {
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
void WebSocket::end(const std::string& reason) {
  if (open_) end_reason_ = reason;
  open_ = false;
}

}  // namespace inkmesh::cli
