#include "server/events_protocol.h"

#include <utility>

#include "server/http.h"

namespace inkmesh::server {
namespace {

const Endpoint kEventsEndpoint = {"", false, "", kCursorRequestBytesMax, nullptr};

HttpResponse response_for(const SendError& error) {
  const int status = wire::http_status_of(error.code);
  return error.problem ? http_refusal(status, *error.problem, error.message) : http_error(status, error.message);
}

}  // namespace

EventsProtocol::EventsProtocol(const ServerSettings& settings, const ServerSink& sink)
    : ClientProtocol(kEventsEndpoint, settings, sink) {}

std::optional<HttpResponse> EventsProtocol::follow(ClientState& client, FollowEvents&& request, MonotonicMs now_ms) {
  auto refused = identify(client, std::move(request.access), {});
  if (!refused) {
    report_opened(client);
    refused = pass_on(client, Subscribe{client.conn, 0, std::move(request.channel), std::move(request.start)}, now_ms);
  }
  return refused ? std::optional(response_for(*refused)) : std::nullopt;
}

HttpResponse EventsProtocol::welcome(const HttpRequest& request) {
  wire::ClientHello hello;
  if (std::string name = parameter_of(request.target, "client"); !name.empty()) {
    if (!valid_client(name)) return http_error(400, "client must be 1 to 64 of A-Z a-z 0-9 _ . : -");
    hello.client = std::move(name);
  }
  ClientState client;
  if (const auto refused = identify(client, request.access, std::move(hello))) return response_for(*refused);
  HttpResponse response;
  response.body = welcome_for(client);
  return response;
}

std::string EventsProtocol::goaway(std::uint32_t retry_ms) const {
  return wire::encode_goaway(retry_ms);
}

}  // namespace inkmesh::server
