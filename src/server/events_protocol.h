// Clients without a WebSocket. They read a channel as server-sent events, and learn from GET /welcome what `hello` would tell them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/client_protocol.h"

namespace inkmesh::server {

class EventsProtocol : public ClientProtocol {
 public:
  /// `sink` must outlive it.
  EventsProtocol(const ServerSettings& settings, const ServerSink& sink);

  /// Opens the client and subscribes it. Returns the refusal, after which on_closed() must follow as usual.
  std::optional<HttpResponse> follow(ClientState& client, FollowEvents&& request, MonotonicMs now_ms);
  /// The answer to GET /welcome. No client is opened.
  HttpResponse welcome(const HttpRequest& request);

  /// A stream has no messages from its client.
  Reply on_message(ClientState& /*client*/, std::string_view /*message*/, MonotonicMs /*now_ms*/) override {
    return {};
  }
  std::string goaway(std::uint32_t retry_ms) const override;
};

}  // namespace inkmesh::server
