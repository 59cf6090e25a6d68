#include "cli/common/node_client.h"

#include <poll.h>

#include <algorithm>
#include <stdexcept>
#include <string_view>
#include <thread>
#include <utility>

#include "access/openssl.h"
#include "access/tls.h"
#include "base/cluster_config.h"
#include "base/json_writer.h"
#include "cli/common/json_slice.h"
#include "cli/common/node_socket.h"
#include "http_client/stream.h"

namespace inkmesh::cli {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds kFirstTimeout{10'000};
constexpr milliseconds kTimeout{2'000};
constexpr milliseconds kSearchTimeout{60'000};
constexpr milliseconds kPauseMin{50};
constexpr milliseconds kPauseMax{2'000};
constexpr milliseconds kPingAfter{10'000};
constexpr milliseconds kLostAfter{20'000};
constexpr std::size_t kUrlsMax = 1'000;

bool same(const NodeUrl& a, const NodeUrl& b) {
  return a.text() == b.text();
}

}  // namespace

std::string key_at(const Address& mesh, const access::LinkTls* tls, milliseconds timeout) {
  const auto deadline = Clock::now() + timeout;
  const http_client::Stream stream({mesh}, timeout);
  if (tls == nullptr) return {};
  const access::SslPtr connection(SSL_new(tls->context()));
  SSL* const ssl = connection.get();
  SSL_set_fd(ssl, stream.descriptor());
  for (;;) {
    const int reason = access::tls_call(ssl, [&] { return SSL_connect(ssl); }).error;
    if (reason == SSL_ERROR_NONE) break;
    if (reason != SSL_ERROR_WANT_READ && reason != SSL_ERROR_WANT_WRITE)
      stream.fail("no TLS connection: " + access::openssl_error());
    if (!stream.wait(reason == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT, deadline)) stream.fail("no answer in time");
  }
  SSL_shutdown(ssl);
  return access::proved_key(ssl);
}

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
  auto socket = std::make_unique<WebSocket>(url, timeout, !settings_.token.empty());
  JsonWriter hello;
  hello.begin_object().member("type", "hello");
  if (!settings_.client.empty()) hello.member("client", settings_.client);
  if (!settings_.token.empty()) hello.member("token", settings_.token);
  socket->send(hello.end_object().take());
  const std::string name = format_address(socket->url().address);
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
  url_ = socket->url();
  node_ = welcome->text("node");
  const auto limits = slice_object(welcome->raw("limits"));
  publish_per_s_ = limits ? static_cast<double>(limits->number("publish_per_s").value_or(0)) : 0;
  message_bytes_ = limits ? limits->number("message_bytes").value_or(kFrameBytesMax) : kFrameBytesMax;
  socket_ = std::move(socket);
  received_at_ = Clock::now();
  pinged_ = false;
  if (!settings_.stay) learn_urls(url_);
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
    lose("the node has sent its clients away, because it stops or has a health problem");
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
