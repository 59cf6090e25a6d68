#include "node/http/signal_rates.h"

#include <optional>
#include <string>
#include <utility>

#include "base/json_writer.h"
#include "node/http/answers.h"

namespace inkmesh::node {

server::HttpResponse SignalRates::admit(const SignalSent& sent, std::uint32_t signal_per_s, MonotonicMs now_ms) {
  constexpr MonotonicMs refill_ms = 1000;
  if (now_ms >= recent_since_ms_ + refill_ms) {
    earlier_ = std::exchange(recent_, {});
    recent_since_ms_ = now_ms;
  }
  recent_.insert(earlier_.extract(sent.share));
  if (!recent_[sent.share].take({signal_per_s, signal_per_s}, now_ms, server::weight_of(sent))) {
    return response_to(SendError{sent.conn, std::nullopt, ErrorCode::rate_limited,
                                 "more than " + std::to_string(signal_per_s) + " signals a second from your address",
                                 refill_ms});
  }
  JsonWriter json;
  json.begin_object();
  if (valid_client_channel(sent.channel)) json.member("channel", sent.channel);  // typed codes have an internal one
  return json_response(202, json.end_object().take());
}

}  // namespace inkmesh::node
