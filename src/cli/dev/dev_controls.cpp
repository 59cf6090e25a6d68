#include "cli/dev/dev_controls.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <stdexcept>
#include <string_view>
#include <utility>

#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>
#include <asio/write.hpp>

#include "base/json_writer.h"
#include "node/process/process.h"
#include "server/http_reader.h"

namespace inkmesh::cli {
namespace {

constexpr const char* kControlsHost = "127.0.0.1";
/// No request needs a body.
constexpr std::size_t kControlBytesMax = 1'024;
/// For a request and its response.
constexpr std::chrono::seconds kControlTimeout{10};
constexpr std::chrono::milliseconds kAcceptPause{100};

std::string random_key() {
  return epoch_from_bits(node::random_bits()) + epoch_from_bits(node::random_bits()) +
         epoch_from_bits(node::random_bits()) + epoch_from_bits(node::random_bits());
}

DevControlsReply refusal(int status, const std::string& message) {
  return {status, JsonWriter().begin_object().member("message", message).end_object().take()};
}

}  // namespace

/// Answers one request on each connection.
class DevControls::Server {
 public:
  Server(DevControls& controls, asio::io_context& io) : controls_(controls), acceptor_(io), pause_(io) {
    const asio::ip::tcp::endpoint address(asio::ip::make_address(kControlsHost), 0);
    asio::error_code error;
    acceptor_.open(address.protocol(), error);
    if (!error) acceptor_.bind(address, error);
    if (!error) acceptor_.listen(asio::socket_base::max_listen_connections, error);
    if (error) throw std::runtime_error(std::string("cannot listen on ") + kControlsHost + ": " + error.message());
    accept();
  }

  std::uint16_t port() const {
    return acceptor_.local_endpoint().port();
  }

 private:
  /// Lives as long as a handler refers to it.
  struct Exchange {
    explicit Exchange(asio::ip::tcp::socket accepted) : socket(std::move(accepted)), deadline(socket.get_executor()) {}

    asio::ip::tcp::socket socket;
    asio::steady_timer deadline;
    server::HttpReader reader;
    std::array<char, 1'024> received{};
    std::string response;
  };

  void accept() {
    acceptor_.async_accept([this](const asio::error_code& error, asio::ip::tcp::socket socket) {
      if (error == asio::error::operation_aborted) return;
      if (error) return accept_later();
      const auto exchange = std::make_shared<Exchange>(std::move(socket));
      exchange->deadline.expires_after(kControlTimeout);
      exchange->deadline.async_wait([weak = std::weak_ptr(exchange)](const asio::error_code&) {
        asio::error_code ignored;
        if (const auto late = weak.lock()) late->socket.close(ignored);
      });
      read(exchange);
      accept();
    });
  }

  /// File descriptors have run out. The deadlines of open connections will free some.
  void accept_later() {
    pause_.expires_after(kAcceptPause);
    pause_.async_wait([this](const asio::error_code& error) {
      if (!error) accept();
    });
  }

  void read(const std::shared_ptr<Exchange>& exchange) {
    exchange->socket.async_read_some(asio::buffer(exchange->received),
                                     [this, exchange](const asio::error_code& error, std::size_t bytes) {
                                       if (!error) on_bytes(exchange, {exchange->received.data(), bytes});
                                     });
  }

  void on_bytes(const std::shared_ptr<Exchange>& exchange, std::string_view bytes) {
    using State = server::HttpReader::State;
    server::HttpReader& reader = exchange->reader;
    const State state = reader.read(bytes);
    if (state == State::refused) return respond(exchange, refusal(reader.status(), reader.reason()), {});
    if (reader.body_bytes() + reader.body_left() > kControlBytesMax)
      return respond(exchange, refusal(413, "no request to this address needs a body"), {});
    if (state != State::complete) return read(exchange);
    const server::HttpReader::Request& parsed = reader.request();
    const Request request{parsed.get_method(), parsed.get_uri(), parsed.get_header("Origin"),
                          parsed.get_header("Authorization")};
    respond(exchange, controls_.answer(request), request.origin);
  }

  void respond(const std::shared_ptr<Exchange>& exchange, const DevControlsReply& reply, const std::string& origin) {
    namespace status_code = websocketpp::http::status_code;
    std::string& text = exchange->response;
    text = "HTTP/1.1 " + std::to_string(reply.status) + " " +
           status_code::get_string(static_cast<status_code::value>(reply.status)) +
           "\r\nConnection: close\r\nContent-Type: application/json\r\nCache-Control: no-store\r\nVary: Origin\r\n";
    if (controls_.is_allowed(origin))
      text += "Access-Control-Allow-Origin: " + origin + "\r\nAccess-Control-Allow-Headers: Authorization\r\n";
    if (!reply.body.empty()) text += "Content-Length: " + std::to_string(reply.body.size()) + "\r\n";
    text += "\r\n" + reply.body;
    // The connection closes with the last reference, whether or not the client got everything.
    asio::async_write(exchange->socket, asio::buffer(text), [exchange](const asio::error_code&, std::size_t) {});
  }

  DevControls& controls_;
  asio::ip::tcp::acceptor acceptor_;
  asio::steady_timer pause_;
};

DevControls::DevControls(asio::io_context& io, std::vector<std::string> origins, Handlers handlers)
    : origins_(std::move(origins)),
      handlers_(std::move(handlers)),
      key_(random_key()),
      server_(std::make_unique<Server>(*this, io)) {
  url_ = std::string("http://") + kControlsHost + ":" + std::to_string(server_->port());
}

DevControls::~DevControls() = default;

bool DevControls::is_allowed(const std::string& origin) const {
  return std::find(origins_.begin(), origins_.end(), origin) != origins_.end();
}

DevControlsReply DevControls::answer(const Request& request) {
  if (!is_allowed(request.origin)) return refusal(403, "only pages of this cluster's nodes may use this address");
  if (request.method == "OPTIONS") return {204, {}};
  if (request.method == "POST") {
    if (request.authorization != "Bearer " + key_)
      return refusal(401, "the key is missing or wrong: get it with GET /");
    const std::size_t slash = request.path.find('/', 1);
    if (slash == std::string::npos) return refusal(404, "expected an address such as /ws1/kill");
    const std::string problem = handlers_.act(request.path.substr(1, slash - 1), request.path.substr(slash + 1));
    if (!problem.empty()) return refusal(409, problem);
  } else if (request.method != "GET" || request.path != "/") {
    return refusal(404, "there is nothing at this address");
  }
  return {200, JsonWriter().begin_object().member("key", key_).key("nodes").raw(handlers_.nodes()).end_object().take()};
}

std::vector<std::string> origins_of(const ClusterConfig& cluster) {
  std::vector<std::string> origins;
  for (const NodeSettings& node : cluster.nodes) {
    for (const char* host : {kControlsHost, "localhost", "[::1]"})
      origins.push_back(std::string("http://") + host + ":" + std::to_string(node.client.advertise.port));
  }
  return origins;
}

}  // namespace inkmesh::cli
