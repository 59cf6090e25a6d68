#include "server/websocket_handshake.h"

#include <algorithm>
#include <system_error>
#include <vector>

#include "base/clock.h"
#include "server/deflate.h"
#include "server/http.h"
#include "server/websocketpp_config.h"

namespace inkmesh::server {
namespace {

HttpResponse bad_handshake(std::string_view reason = "this is no WebSocket handshake of version 13") {
  HttpResponse refusal = http_error(400, reason);
  refusal.headers.emplace_back("Sec-WebSocket-Version", "13");
  return refusal;
}

bool offers(const HttpReader::Request& request, std::string_view subprotocol) {
  std::vector<std::string> offered;
  const bool is_malformed = static_cast<bool>(make_processor().extract_subprotocols(request, offered));
  return !is_malformed && std::find(offered.begin(), offered.end(), subprotocol) != offered.end();
}

}  // namespace

bool asks_for_websocket(const HttpReader::Request& request) {
  return websocketpp::processor::is_websocket_handshake(request);
}

std::optional<HttpResponse> refusal_of_version(const HttpReader::Request& request) {
  const bool is_valid =
      request.get_header("Sec-WebSocket-Version") == "13" && !make_processor().validate_handshake(request);
  return is_valid ? std::nullopt : std::optional(bad_handshake());
}

std::optional<HttpResponse> refusal_of_fields(const HttpReader::Request& request, std::string_view subprotocol) {
  // A body could not be told from frames. Some proxies name the length of none.
  const std::string& length = request.get_header("Content-Length");
  const bool has_body = (!length.empty() && length != "0") || !request.get_header("Transfer-Encoding").empty();
  if (has_body || !valid_websocket_key(request.get_header("Sec-WebSocket-Key"))) return bad_handshake();
  if (!request.get_header("Sec-WebSocket-Protocol").empty() && !offers(request, subprotocol))
    return bad_handshake("the node speaks the subprotocol " + std::string(subprotocol));
  return std::nullopt;
}

AcceptedHandshake accept_handshake(const HttpReader::Request& request, const std::string& subprotocol) {
  ServerConfig::response_type response;
  const bool has_subprotocol = !request.get_header("Sec-WebSocket-Protocol").empty();
  if (const auto fault = make_processor().process_handshake(request, has_subprotocol ? subprotocol : "", response))
    throw std::system_error(fault);
  const std::string extensions =
      accept_deflate(request.get_header("Sec-WebSocket-Extensions"), request.get_header("User-Agent"));
  if (!extensions.empty()) response.replace_header("Sec-WebSocket-Extensions", extensions);
  response.replace_header("Server", "inkmesh");
  std::string answer = "HTTP/1.1 101 Switching Protocols\r\nDate: " + http_date(wall_s()) + "\r\n";
  for (const auto& [name, value] : response.get_headers())
    answer.append(name).append(": ").append(value).append("\r\n");
  return {answer + "\r\n", !extensions.empty()};
}

}  // namespace inkmesh::server
