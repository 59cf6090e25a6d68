// The rate of signals over HTTP. A WebSocket has limits.signal_per_s for itself. Requests have it for their address, because a
// connection may last for one request only.
#pragma once

#include <cstdint>
#include <map>

#include "base/token_bucket.h"
#include "inkmesh/event.h"
#include "server/http_messages.h"

namespace inkmesh::node {

class SignalRates {
 public:
  /// Counts the signal. Returns its response: 202 if the core should get it, and else 429.
  server::HttpResponse admit(const SignalSent& sent, std::uint32_t signal_per_s, MonotonicMs now_ms);

 private:
  /// By share. A bucket is full again after a second, so older ones are dropped.
  std::map<std::uint64_t, TokenBucket> recent_;
  std::map<std::uint64_t, TokenBucket> earlier_;
  MonotonicMs recent_since_ms_ = 0;
};

}  // namespace inkmesh::node
