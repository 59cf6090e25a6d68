// The messages of docs/reference/protocol.md: JSON in text frames.
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "model/coded_reason.h"
#include "server/client_protocol.h"
#include "wire/client_codec.h"

namespace inkmesh::server {
namespace {

Reply answer(const SendError& error) {
  Reply reply{wire::encode(error), is_clients_mistake(error.code)};
  reply.refusal = error.code;
  return reply;
}

/// The answer to a client that may not go on. Without a valid token its connection ends.
Reply answer_refused(const SendError& error) {
  Reply reply = answer(error);
  if (error.code == ErrorCode::unauthorized) {
    reply.close_code = kCloseUnauthorized;
    reply.close_reason = coded_reason(error.message, error.problem);
  }
  return reply;
}

class JsonProtocol : public ClientProtocol {
 public:
  using ClientProtocol::ClientProtocol;

  Reply on_message(ClientState& client, std::string_view text, MonotonicMs now_ms) override {
    wire::ParsedRequest parsed = wire::parse_request(text);
    return std::visit([&](auto& request) { return handle(client, std::move(request), now_ms); }, parsed);
  }

  std::string goaway(std::uint32_t retry_ms) const override {
    return wire::encode_goaway(retry_ms);
  }

 private:
  static Reply handle(ClientState& /*client*/, SendError&& error, MonotonicMs /*now_ms*/) {
    return answer(error);
  }

  Reply handle(ClientState& client, wire::ClientHello&& hello, MonotonicMs /*now_ms*/) {
    if (client.opened) {
      return answer(SendError{0, std::nullopt, ErrorCode::bad_message, "hello must be the first request", 0});
    }
    if (const auto refused = open(client, std::move(hello))) return answer_refused(*refused);
    return Reply{welcome_for(client)};
  }

  Reply handle(ClientState& client, wire::TokenRenewal&& renewal, MonotonicMs /*now_ms*/) {
    if (auto refused = renew(client, renewal.token)) {
      refused->id = renewal.id;
      return answer(*refused);
    }
    return Reply{wire::encode_renewed(renewal.id, *expires_in_s(client.access))};
  }

  static Reply handle(ClientState& client, wire::Ping&& /*ping*/, MonotonicMs now_ms) {
    if (!client.pings.take(kPingRate, now_ms)) return Reply{{}, false, "too many pings"};
    return Reply{wire::encode_pong()};
  }

  /// Signals have no answers.
  Reply handle(ClientState& client, SignalSent&& signal, MonotonicMs now_ms) {
    const auto refused = pass_on(client, std::move(signal), now_ms);
    if (refused && !client.opened) return answer_refused(*refused);
    Reply silence;
    if (refused) silence.refusal = refused->code;
    return silence;
  }

  /// All other requests for the node.
  template <typename Request>
  Reply handle(ClientState& client, Request&& request, MonotonicMs now_ms) {
    const RequestId id = request.id;
    auto refused = pass_on(client, std::forward<Request>(request), now_ms);
    if (!refused) return Reply{};
    if (client.opened) refused->id = id;
    return answer_refused(*refused);
  }
};

}  // namespace

const Endpoint kJsonEndpoint = {"inkmesh.v1", false, "text frames with JSON", kCursorRequestBytesMax,
                                make_protocol<JsonProtocol>};

}  // namespace inkmesh::server
