#include "services/shapes/shape_writes.h"

#include <iterator>
#include <variant>

#include "node/http/answers.h"
#include "server/client_requests.h"
#include "server/http.h"
#include "server/limits.h"

namespace inkmesh::node {
namespace {

constexpr std::size_t kShapeWritesBytesMax = std::size_t{64} << 20;
/// Of one request.
constexpr std::size_t kUnacknowledgedShapesMax = 1024;
/// What one turn publishes, with Throttle::kRequestBytes for each stroke.
constexpr std::size_t kShapeBytesPerRun = std::size_t{128} << 10;

}  // namespace

/// The first stroke goes alone. If it is refused, as in a full or frozen drawing, nothing of the step is stored.
bool ShapeWrites::Write::may_send() const {
  return sent < answer.publishes.size() && sent - acknowledged < (acknowledged == 0 ? 1 : kUnacknowledgedShapesMax);
}

void ShapeWrites::begin(ConnId conn, ShapeAnswer&& answer, MonotonicMs now_ms) {
  if (answer.publishes.empty()) return answer_(answer.conn, std::move(answer.response));
  const std::uint64_t share = answer.publishes.front().share;
  const std::size_t bytes = answer.bytes();
  if (!memory_.hold(share, bytes, kShapeWritesBytesMax))
    return answer_(answer.conn, server::http_error(503, "too many changes of shapes are being stored: try again"));
  writes_.emplace(conn, Write{std::move(answer), share, bytes, now_ms + server::kHttpAnswerMs});
  ready_.insert(conn);
}

void ShapeWrites::run(const Step& step, bool has_backlog, MonotonicMs now_ms) {
  throttle_.set_on(has_backlog);
  std::size_t bytes = 0;
  for (std::size_t left = ready_.size(); left > 0 && bytes < kShapeBytesPerRun; --left) {
    const auto next = ready_.upper_bound(last_run_);
    last_run_ = next == ready_.end() ? *ready_.begin() : *next;
    Write& write = writes_.at(last_run_);
    while (write.may_send() && bytes < kShapeBytesPerRun && throttle_.allows(write.share, now_ms)) {
      Publish& publish = write.answer.publishes[write.sent];
      publish.conn = last_run_;
      publish.id = write.sent++;
      throttle_.charge(write.share, server::stroke_bytes(publish), now_ms);
      bytes += Throttle::kRequestBytes + server::stroke_bytes(publish);
      step(std::move(publish));
    }
    if (!write.may_send()) ready_.erase(last_run_);
  }
}

void ShapeWrites::take(ConnId conn, const Effect& answer) {
  const auto found = writes_.find(conn);
  if (found == writes_.end()) return;
  Write& write = found->second;
  const auto* const error = std::get_if<SendError>(&answer);
  const auto* const ack = std::get_if<SendAck>(&answer);
  // Only the retry of another author's stroke can get `op_reused`, which is no refusal of this request.
  if (error != nullptr && error->code != ErrorCode::op_reused) return finish(found, response_to(*error));
  if (ack != nullptr && ack->removed && !write.answer.publishes.at(ack->id).retry)
    return finish(found, server::http_error(503, "a shape was removed permanently during the request: send it again"));
  if (++write.acknowledged == write.answer.publishes.size()) return finish(found, std::move(write.answer.response));
  if (write.may_send()) ready_.insert(conn);
}

void ShapeWrites::expire(MonotonicMs now_ms) {
  for (auto next = writes_.begin(); next != writes_.end();)
    next = now_ms > next->second.until_ms ? drop(next) : std::next(next);
}

void ShapeWrites::finish(Writes::iterator write, server::HttpResponse&& response) {
  answer_(write->second.answer.conn, std::move(response));
  drop(write);
}

ShapeWrites::Writes::iterator ShapeWrites::drop(Writes::iterator write) {
  memory_.release(write->second.share, write->second.bytes);
  ready_.erase(write->first);
  return writes_.erase(write);
}

}  // namespace inkmesh::node
