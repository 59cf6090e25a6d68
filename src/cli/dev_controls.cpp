#include "cli/dev_controls.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <websocketpp/config/asio_no_tls.hpp>
#include <websocketpp/server.hpp>

#include "base/json_writer.h"
#include "node/process.h"

namespace inkmesh::cli {
namespace {

constexpr const char* kControlsHost = "127.0.0.1";
/// No request needs a body.
constexpr std::size_t kControlBytesMax = 1'024;

std::string random_key() {
  return epoch_from_bits(node::random_bits()) + epoch_from_bits(node::random_bits()) +
         epoch_from_bits(node::random_bits()) + epoch_from_bits(node::random_bits());
}

DevControlsReply refusal(int status, const std::string& message) {
  return {status, JsonWriter().begin_object().member("message", message).end_object().take()};
}

}  // namespace

class DevControls::Server {
 public:
  Server(DevControls& controls, asio::io_context& io) : controls_(controls) {
    endpoint_.clear_access_channels(websocketpp::log::alevel::all);
    endpoint_.clear_error_channels(websocketpp::log::elevel::all);
    endpoint_.set_max_http_body_size(kControlBytesMax);
    endpoint_.init_asio(&io);
    endpoint_.set_validate_handler([](const websocketpp::connection_hdl&) { return false; });
    endpoint_.set_http_handler([this](const websocketpp::connection_hdl& handle) { serve(handle); });
    websocketpp::lib::error_code error;
    endpoint_.listen(asio::ip::tcp::endpoint(asio::ip::make_address(kControlsHost), 0), error);
    if (!error) endpoint_.start_accept(error);
    if (error) throw std::runtime_error(std::string("cannot listen on ") + kControlsHost + ": " + error.message());
  }

  std::uint16_t port() {
    asio::error_code error;
    return endpoint_.get_local_endpoint(error).port();
  }

 private:
  using Endpoint = websocketpp::server<websocketpp::config::asio>;

  void serve(const websocketpp::connection_hdl& handle) {
    const Endpoint::connection_ptr connection = endpoint_.get_con_from_hdl(handle);
    const Request request{connection->get_request().get_method(), connection->get_resource(),
                          connection->get_request_header("Origin"), connection->get_request_header("Authorization")};
    const DevControlsReply reply = controls_.answer(request);
    connection->set_status(static_cast<websocketpp::http::status_code::value>(reply.status));
    connection->set_body(reply.body);
    connection->append_header("Content-Type", "application/json");
    connection->append_header("Cache-Control", "no-store");
    connection->append_header("Vary", "Origin");
    if (!controls_.is_allowed(request.origin)) return;
    connection->append_header("Access-Control-Allow-Origin", request.origin);
    connection->append_header("Access-Control-Allow-Headers", "Authorization");
  }

  DevControls& controls_;
  Endpoint endpoint_;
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
