// Responses that report a change of the node's state. Each is held until the store has flushed that state, so that no crash can undo
// what an operator was told.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "inkmesh/types.h"
#include "server/server.h"
#include "store/store_threads.h"

namespace inkmesh::node {

/// For the loop's thread. A connection has one request at a time, and nothing is held for longer than kHoldMs, which bounds the queue.
class HeldResponses {
 public:
  static constexpr MonotonicMs kHoldMs = 8'000;

  /// In the turn that changes the state.
  void hold(ConnId conn, server::HttpResponse&& response, MonotonicMs now_ms);
  bool empty() const {
    return held_.empty();
  }
  /// At the end of each turn, after its effects. Returns the responses to send now. A 503 replaces one that has waited for kHoldMs.
  std::vector<std::pair<ConnId, server::HttpResponse>> release(store::MetaCounts meta, MonotonicMs now_ms);

 private:
  struct Held {
    ConnId conn;
    server::HttpResponse response;
    MonotonicMs deadline_ms;
    std::optional<std::uint64_t> submitted = {};  ///< MetaCounts::submitted at the end of its turn
  };

  std::deque<Held> held_;
};

}  // namespace inkmesh::node
