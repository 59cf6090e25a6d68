// The event stream of a connection: the answer to GET /channels/{channel}/events.
//
//   waiting ---- follow() ----> waiting, and subscribed ---- the first event ----> open ---- close() ----> answering
//                                  |                                                       the last chunk
//                                  +---- the core refuses: an ordinary HTTP error
//
// While it is open, the stream uses the outbox, the send credit and the token checks of a WebSocket. websocketpp is not started.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "server/connection.h"
#include "server/limits.h"
#include "server/shard.h"
#include "wire/events.h"

namespace inkmesh::server {
namespace {

/// How long an EventSource waits before it reconnects. The readers of a dead node do not come all at once.
constexpr std::uint32_t kStreamRetryMsMin = 500;
constexpr std::uint32_t kPollRetryMs = 50;

HttpResponse events_response() {
  HttpResponse response;
  // Proxies that compress or buffer a response would hold its events back.
  response.headers = {{"Content-Type", "text/event-stream; charset=utf-8"},
                      {"Cache-Control", "no-store, no-transform"},
                      {"X-Accel-Buffering", "no"}};
  return response;
}

}  // namespace

void Connection::follow(FollowEvents&& request) {
  if (phase_ != Phase::waiting) return;
  guarded([&] {
    if (shard_->draining_) return respond(http_error(503, "the node is stopping"));
    const MonotonicMs now_ms = monotonic_ms();
    events_ = std::make_unique<Events>();
    if (request.poll_wait_ms) events_->poll.emplace(now_ms, *request.poll_wait_ms);
    events_->is_chunked = http_->reader.request().get_version() != "HTTP/1.0";
    protocol_ = shard_->events_protocol_.get();
    client_.conn = conn_as(request.is_plain ? ConnKind::plain : ConnKind::stream, client_.conn);
    if (auto refusal = shard_->events_protocol_->follow(client_, std::move(request), now_ms))
      respond(std::move(*refusal));
  });
}

void Connection::send_events(const Outgoing& events, bool crowd) {
  if (events_ == nullptr) return;
  const bool is_first = phase_ == Phase::waiting;
  std::optional<LongPoll>& poll = events_->poll;
  // A stream starts with `subscribed`. In a poll, signals would be out of date when a proxy passes the response on.
  if (events.event == EventKind::signal && (is_first || poll)) {
    outbox_.skip(events.credit_bytes);
    return shard_->report_later(*this);
  }
  if (is_first) open_events();
  send_chunks(events.frames, events.messages, events.credit_bytes, crowd);
  if (poll) poll->note(events.event, events.frames->size());
  // It brings the end closer.
  if (poll && events.event == EventKind::live) check_again(monotonic_ms() + 1);
  if (events.event == EventKind::end) end_events();
}

void Connection::send_chunks(const SharedBytes& chunks, std::size_t events, std::size_t credit_bytes, bool crowd) {
  send(events_->is_chunked ? chunks : wire::without_chunks(*chunks), events, credit_bytes, crowd);
}

/// Queues the head of the response, and the line that begins its first event.
void Connection::open_events() {
  set_phase(Phase::open);
  pinged_ms_ = unattended_ms_ = phase_since_ms_;
  check_again(phase_since_ms_ + 1);
  HttpResponse response = events_response();
  allow_origin(response);
  const bool is_endless = !events_->poll && !http_->head_only;
  if (is_endless) http_->keep = false;
  const BodyEnd end = events_->is_chunked ? BodyEnd::last_chunk : BodyEnd::close;
  send(std::make_shared<const std::string>(head_of(response, http_->keep, end)), 0, 0);
  if (http_->head_only) return end_events();
  const std::uint64_t retry_ms = events_->poll ? kPollRetryMs : kStreamRetryMsMin + id() * 37 % kStreamRetryMsMin;
  send_chunks(wire::line_of("retry: " + std::to_string(retry_ms)));
  // The token may have been revoked while the request waited.
  refresh_access(phase_since_ms_);
  if (is_endless) await_hangup();
}

/// Frees the request, and ends the stream when its client closes the connection or sends anything. A poll does not need this: like any
/// other request, it ends within seconds, and the requests behind it wait unread.
void Connection::await_hangup() {
  std::exchange(http_->reader, {});
  std::exchange(http_->asked, {});
  std::exchange(http_->buffer, std::string(1, '\0'));
  hold_bytes(0);
  // The client answers no pings, so only unacknowledged comments show that its machine is gone.
  const auto timeout_ms = static_cast<unsigned>(2 * shard_->limits_.idle_ms);
  setsockopt(socket_fd(), IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof timeout_ms);
  async_read_at_least(1, http_->buffer.data(), http_->buffer.size(),
                      [this](const std::error_code& error, std::size_t /*size*/) { websocket_->terminate(error); });
}

/// Sends a comment, so that proxies and the client see that the stream works, and gives up on a client that takes nothing. Returns when
/// to check again.
MonotonicMs Connection::check_events(MonotonicMs now_ms) {
  const MonotonicMs idle_ms = shard_->limits_.idle_ms;
  if (!writing()) unattended_ms_ = now_ms;
  if (writing_ended() || now_ms >= silent_since_ms() + 2 * idle_ms) {
    cut();
    return now_ms;
  }
  if (events_->poll) {
    end_poll_if_due(now_ms);
    if (closing_since_ms_ != 0) return now_ms + idle_ms;
  }
  if (now_ms >= pinged_ms_ + kCommentMs) {
    static const SharedBytes comment = wire::line_of(":");
    pinged_ms_ = now_ms;
    if (outbox_.empty()) send_chunks(comment);
  }
  const MonotonicMs next_ms = std::min(now_ms + idle_ms, pinged_ms_ + kCommentMs);
  return events_->poll ? std::min(next_ms, events_->poll->end_ms()) : next_ms;
}

void Connection::end_poll_if_due(MonotonicMs now_ms) {
  if (now_ms >= events_->poll->end_ms()) end_events();
}

/// Ends the response once the queued events are sent.
void Connection::end_events() {
  close(kCloseNormal, {});
}

/// All events are sent.
void Connection::finish_events() {
  const bool needs_last_chunk = events_->is_chunked && !http_->head_only;
  const bool memory_short = shard_->shared_.memory_short.load(std::memory_order_relaxed);
  http_->keep = http_->keep && !shard_->draining_ && !memory_short;
  leave_events();
  set_phase(Phase::answering);
  check_again(phase_since_ms_ + kHttpWriteMs);
  static const SharedBytes last_chunk = std::make_shared<const std::string>(wire::kLastChunk);
  guarded([&] { needs_last_chunk ? send_answer(last_chunk) : on_answered(); });
}

/// Ends the subscription, if there is one. The connection continues under a new id, because the node may still send events for the old one.
void Connection::leave_events() {
  if (events_ == nullptr) return;
  // The last credit comes before ConnClosed.
  shard_->tell_credits();
  protocol_->on_closed(client_);
  protocol_ = nullptr;
  events_ = nullptr;
  outbox_.take_credit();
  closing_since_ms_ = 0;
  const std::uint64_t share = client_.share;
  const ConnId conn = shard_->renumber(*this);
  client_ = ClientState();
  client_.conn = conn;
  client_.share = share;
}

}  // namespace inkmesh::server
