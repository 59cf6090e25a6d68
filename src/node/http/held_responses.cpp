#include "node/http/held_responses.h"

#include "server/http.h"
#include "server/limits.h"

namespace inkmesh::node {

static_assert(HeldResponses::kHoldMs < server::kHttpAnswerMs, "the server's own 503 would not name the cause");

void HeldResponses::hold(ConnId conn, server::HttpResponse&& response, MonotonicMs now_ms) {
  held_.push_back({conn, std::move(response), now_ms + kHoldMs});
}

std::vector<std::pair<ConnId, server::HttpResponse>> HeldResponses::release(store::MetaCounts meta,
                                                                            MonotonicMs now_ms) {
  for (auto held = held_.rbegin(); held != held_.rend() && !held->submitted; ++held)
    held->submitted = meta.submitted;
  std::vector<std::pair<ConnId, server::HttpResponse>> released;
  for (; !held_.empty(); held_.pop_front()) {
    Held& first = held_.front();
    if (meta.flushed < first.submitted) {
      if (now_ms < first.deadline_ms) break;
      first.response = server::http_error(503,
                                          "the change is in effect, but a restart could undo it, because this node's "
                                          "disk is full or slow. Check the disk, and send the request again");
    }
    released.emplace_back(first.conn, std::move(first.response));
  }
  return released;
}

}  // namespace inkmesh::node
