#include "server/event_session.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <string>
#include <utility>

#include "inkmesh/problem_codes.h"
#include "server/http_session.h"
#include "server/limits.h"
#include "server/shard.h"
#include "wire/events.h"

namespace inkmesh::server {
namespace {

static_assert(sizeof(EventSession) <= kClientSessionBytes);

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

const SharedBytes& last_chunk() {
  static const SharedBytes bytes = std::make_shared<const std::string>(wire::kLastChunk);
  return bytes;
}

}  // namespace

void EventSession::follow(Connection& connection, FollowEvents&& request) {
  Shard& shard = connection.shard();
  if (shard.is_draining()) return connection.http()->respond(http_error(503, kNodeStops));
  auto made = std::make_unique<EventSession>(connection, request);
  EventSession& session = *made;
  session.http_ = connection.switch_to(std::move(made));
  if (auto refusal = shard.events_protocol().follow(session.client(), std::move(request), monotonic_ms()))
    session.leave().respond(std::move(*refusal));
}

EventSession::EventSession(Connection& connection, const FollowEvents& request)
    : ClientSession(connection, connection.shard().events_protocol(),
                    request.is_plain ? ConnKind::plain : ConnKind::stream),
      is_chunked_(connection.http()->takes_chunks()) {
  if (request.poll_wait_ms) poll_.emplace(monotonic_ms(), *request.poll_wait_ms);
}

EventSession::~EventSession() = default;

void EventSession::answer(HttpResponse&& response) {
  if (!is_open()) leave().answer(std::move(response));
}

bool EventSession::deliver(const Outgoing& events, bool crowd) {
  if (has_ended()) return false;
  const bool is_first = !is_open();
  // A stream starts with `subscribed`. In a poll, signals would be out of date when a proxy passes the response on.
  if (events.event == EventKind::signal && (is_first || poll_)) {
    skip(events.credit_bytes);
    return false;
  }
  if (is_first) open_stream();
  send_chunks(events.frames, events.messages, events.credit_bytes, crowd);
  if (poll_) poll_->note(events.event, events.frames->size());
  // It brings the end closer.
  if (poll_ && events.event == EventKind::live) connection().check_by(monotonic_ms() + 1);
  if (events.event == EventKind::end) end_events();
  return false;
}

void EventSession::send_message(std::string_view message) {
  send_chunks(wire::event_of(message, kind_of(id())), 1);
}

void EventSession::send_chunks(const SharedBytes& chunks, std::size_t events, std::size_t credit_bytes, bool crowd) {
  send(is_chunked_ ? chunks : wire::without_chunks(*chunks), events, credit_bytes, crowd);
}

/// Queues the head of the response, and the line that begins its first event.
void EventSession::open_stream() {
  const MonotonicMs now_ms = monotonic_ms();
  open(now_ms);
  commented_ms_ = unstalled_ms_ = now_ms;
  connection().check_by(now_ms + 1);
  const bool is_endless = !poll_ && !http_->is_head_only();
  const BodyEnd end = is_chunked_ ? BodyEnd::last_chunk : BodyEnd::close;
  send(std::make_shared<const std::string>(http_->head_of_stream(events_response(), end, is_endless)), 0, 0);
  if (http_->is_head_only()) return end_events();
  const std::uint64_t retry_ms = poll_ ? kPollRetryMs : kStreamRetryMsMin + id() * 37 % kStreamRetryMsMin;
  send_chunks(wire::line_of("retry: " + std::to_string(retry_ms)));
  // The token may have been revoked while the request waited.
  refresh_access(now_ms);
  if (is_endless) await_hangup();
}

/// Frees the request, and ends the stream when its client closes the connection or sends anything. A poll does not need this: like any
/// other request, it ends within seconds, and the requests behind it wait unread.
void EventSession::await_hangup() {
  http_->on_end();
  http_ = nullptr;
  connection().hold_bytes(0);
  // The client answers no pings, so only unacknowledged comments show that its machine is gone.
  const auto timeout_ms = static_cast<unsigned>(2 * shard().limits().idle_ms);
  setsockopt(connection().socket_fd(), IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof timeout_ms);
  connection().read(1);
}

void EventSession::on_input(char* /*data*/, std::size_t /*size*/) {
  connection().end();
}

void EventSession::flush() {
  // Here, so that a poll has all events of a turn.
  if (poll_) end_poll_if_due(monotonic_ms());
  send_outbox();
  if (is_complete_ && !connection().writing()) connection().end();
}

/// Sends a comment, so that proxies and the client see that the stream works, and gives up on a client that takes nothing.
void EventSession::check_deadlines(MonotonicMs now_ms) {
  Connection& socket = connection();
  if (!is_open()) {
    const MonotonicMs due_ms = http_->answer_due_ms();
    return now_ms < due_ms ? socket.check_by(due_ms) : leave().check_deadlines(now_ms);
  }
  const MonotonicMs idle_ms = shard().limits().idle_ms;
  if (!socket.writing()) unstalled_ms_ = now_ms;
  const bool is_stuck = now_ms >= std::max(socket.alive_ms(), unstalled_ms_) + 2 * idle_ms;
  // A proxy that holds a poll back would discard it if it were cut off.
  if (socket.writing_ended() || is_stuck || (!poll_ && now_ms >= close_due_ms())) return socket.cut();
  refresh_access(now_ms);
  if (poll_) end_poll_if_due(now_ms);
  if (poll_ && is_closing()) return check_again(now_ms + idle_ms, now_ms);
  if (now_ms >= commented_ms_ + kCommentMs) {
    static const SharedBytes comment = wire::line_of(":");
    commented_ms_ = now_ms;
    if (!has_unsent_frames()) send_chunks(comment);
  }
  const MonotonicMs end_ms = poll_ ? poll_->end_ms() : close_due_ms();
  check_again(std::min({now_ms + idle_ms, commented_ms_ + kCommentMs, end_ms}), now_ms);
}

// ---- the end --------------------------------------------------------------------------------------------------------

/// A stream has no close frame to carry the reason.
void EventSession::refuse(const char* reason) {
  send_message(error_json(401, reason, name_of(token_problem(reason))));
  end_events();
}

void EventSession::stop_if_read() {
  end_events();
}

void EventSession::end_poll_if_due(MonotonicMs now_ms) {
  if (now_ms >= poll_->end_ms()) end_events();
}

/// Ends the response once the queued events are sent.
void EventSession::end_events() {
  close(kCloseNormal, {});
}

void EventSession::send_close(const Close& /*close*/) {
  if (http_ != nullptr) {
    const bool needs_last_chunk = is_chunked_ && !http_->is_head_only();
    return leave().end_stream(needs_last_chunk ? last_chunk() : nullptr);
  }
  is_complete_ = true;
  if (is_chunked_) connection().write(last_chunk());
}

/// Ends the subscription, and gives the connection back. It continues under a new id, because the node may still send events for the old one.
HttpSession& EventSession::leave() {
  HttpSession& http = *http_;
  ClientSession::on_end();
  connection().switch_back(std::move(http_));
  connection().renumber();
  return http;
}

void EventSession::on_end() {
  ClientSession::on_end();
  if (http_ != nullptr) http_->on_end();
}

}  // namespace inkmesh::server
