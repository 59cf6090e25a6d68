// GET /status?node=ID: fetches the status of another node over the mesh, so that one address is enough to see all nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "inkmesh/mesh_message.h"
#include "inkmesh/types.h"
#include "server/server.h"

namespace inkmesh::node {

/// The requests that wait for a peer. For the loop's thread.
class StatusRelay {
 public:
  using Answer = std::function<void(ConnId, server::HttpResponse&&)>;

  static constexpr MonotonicMs kTimeoutMs = 3000;
  /// Further requests are answered with 503.
  static constexpr std::size_t kWaitingMax = 1024;

  explicit StatusRelay(Answer answer) : answer_(std::move(answer)) {}

  /// Returns the message for the peer. Nothing: the request has been answered with an error. `can_ask`: see Core::can_send().
  std::optional<StatusWanted> begin(ConnId conn, const NodeId& peer, bool can_ask, Channel channel, MonotonicMs now_ms);
  /// Ignores a report that nobody waits for.
  void take(const NodeId& peer, StatusReport&& report);
  /// Answers with 504 after kTimeoutMs.
  void expire(MonotonicMs now_ms);

 private:
  struct Request {
    ConnId conn = 0;
    NodeId peer;
    MonotonicMs deadline_ms = 0;
  };

  Answer answer_;
  std::map<std::uint64_t, Request> waiting_;  ///< by number, and so by deadline
  std::uint64_t last_number_ = 0;
};

}  // namespace inkmesh::node
