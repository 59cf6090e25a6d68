#include "node/http/status_relay.h"

#include <utility>

#include "server/http.h"

namespace inkmesh::node {

std::optional<StatusWanted> StatusRelay::begin(ConnId conn, const NodeId& peer, bool can_ask, Channel channel,
                                               MonotonicMs now_ms) {
  if (!can_ask) {
    answer_(conn, server::http_error(504, "this node has no link to " + peer));
    return std::nullopt;
  }
  if (waiting_.size() >= kWaitingMax) {
    answer_(conn, server::http_error(503, "too many requests wait for the status of other nodes: try again"));
    return std::nullopt;
  }
  waiting_.emplace(++last_number_, Request{conn, peer, now_ms + kTimeoutMs});
  return StatusWanted{last_number_, valid_channel(channel) ? std::move(channel) : Channel()};
}

void StatusRelay::take(const NodeId& peer, StatusReport&& report) {
  const auto request = waiting_.find(report.request);
  if (request == waiting_.end() || request->second.peer != peer) return;
  const ConnId conn = waiting_.extract(request).mapped().conn;
  if (report.json.empty()) {
    return answer_(conn, server::http_error(
                             504, "the status of " + peer + " is too large for the mesh: ask it on its own server"));
  }
  server::HttpResponse response;
  response.body = std::move(report.json);
  answer_(conn, std::move(response));
}

void StatusRelay::expire(MonotonicMs now_ms) {
  while (!waiting_.empty() && waiting_.begin()->second.deadline_ms <= now_ms) {
    const Request request = std::move(waiting_.extract(waiting_.begin()).mapped());
    answer_(request.conn, server::http_error(504, request.peer + " did not answer within " +
                                                      std::to_string(kTimeoutMs / 1000) + " s"));
  }
}

}  // namespace inkmesh::node
