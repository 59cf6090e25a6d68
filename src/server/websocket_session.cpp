#include "server/websocket_session.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"
#include "base/utf8.h"
#include "server/back_end.h"
#include "server/http_session.h"
#include "server/limits.h"
#include "server/refusal_texts.h"
#include "server/shard.h"
#include "server/websocket_handshake.h"
#include "wire/frames.h"

namespace inkmesh::server {
namespace {

static_assert(sizeof(WebSocketSession) <= kClientSessionBytes);

constexpr MonotonicMs kRateCheckMs = 50;  // how often a connection over its message rate is checked

}  // namespace

void WebSocketSession::accept(Connection& connection, ClientProtocol& protocol, const HttpReader& handshake) {
  AcceptedHandshake accepted = accept_handshake(handshake.request(), protocol.endpoint().subprotocol);
  auto made = std::make_unique<WebSocketSession>(connection, protocol, accepted.compressed);
  WebSocketSession& session = *made;
  connection.retire(connection.switch_to(std::move(made)));
  connection.write(std::make_shared<const std::string>(std::move(accepted.answer)));
  connection.unread(handshake.bytes_after_head());
  session.begin(handshake.request());
}

WebSocketSession::WebSocketSession(Connection& connection, ClientProtocol& protocol, bool compressed)
    : ClientSession(connection, protocol, protocol.endpoint().binary ? ConnKind::binary : ConnKind::text),
      reads_compressed_(compressed),
      reader_(compressed) {}

void WebSocketSession::begin(const HttpReader::Request& request) {
  const MonotonicMs now_ms = monotonic_ms();
  open(now_ms);
  client().bearer = bearer_token(request.get_header("Authorization")).value_or("");
  client().is_unknown_page = shard().is_unknown_page(request.get_header("Origin"));
  const auto header = [&request](const char* name) { return std::string_view(request.get_header(name)); };
  const IpAddress& address = connection().address();
  AddressCounts& back_ends = shard().shared().back_ends;
  if (!protocol().endpoint().binary && is_back_end(address, header) && back_ends.enter(address, UINT32_MAX))
    client().back_ends = back_ends.count(address);
  connection().check_by(now_ms + std::min<MonotonicMs>(kTokenCheckMs, shard().limits().idle_ms));
  act_on(protocol().on_open(client(), std::string(origin_form(request.get_uri())), now_ms));
  connection().read(kReadBytes);
}

void WebSocketSession::on_end() {
  if (is_leaving_) {
    shard().tell_credits();
    protocol().on_leaving(client(), connection().alive_ms());
  }
  if (client().back_ends != 0) shard().shared().back_ends.leave(connection().address());
  ClientSession::on_end();
}

// ---- messages in ----------------------------------------------------------------------------------------------------

void WebSocketSession::on_input(char* data, std::size_t size) {
  Connection& socket = connection();
  FrameLimits limits = protocol().frame_limits();
  limits.message_bytes_max = protocol().message_bytes_max();
  if (walk_.skips()) skip_long_message();
  if (socket.reading_stopped()) return;
  const FrameWalk::Verdict verdict = walk_.feed(data, size, socket.alive_ms(), limits);
  discount_stall();
  const std::size_t accepted = walk_.accepted_bytes();
  if (verdict >= FrameWalk::Verdict::abuse) {
    read_frames(data, accepted, limits);
    return refuse_input(verdict);
  }
  if (!socket.hold_bytes(walk_.skips() ? 0 : walk_.unfinished_bytes())) return refuse_input(verdict);
  if (verdict == FrameWalk::Verdict::slow_down) slow_down(0);
  read_frames(data, accepted, limits);
  if (socket.reading_stopped()) return;
  if (accepted < size) {
    socket.unread({data + accepted, size - accepted});
    if (!is_closing()) hold_close_frame();
  }
  socket.read(kReadBytes);
}

void WebSocketSession::read_frames(char* data, std::size_t size, const FrameLimits& limits) {
  // The walk refuses a long message before the reader would, which names no limit.
  const std::size_t bytes_max = std::max(compressed_bytes_max(limits.message_bytes_max), limits.skipped_bytes_max);
  for (std::size_t at = 0; at < size && !connection().reading_stopped();) {
    const FrameReader::Step step = reader_.read(data + at, size - at, bytes_max);
    at += step.bytes;
    if (step.message != nullptr) on_frame(*step.message);
    if (step.violation.code == 0) continue;
    flush();
    if (has_close_frame()) return connection().end();
    return close_at_once(step.violation.code, step.violation.reason);
  }
}

/// The messages before the refused one have been handled. Nothing more is read.
void WebSocketSession::refuse_input(FrameWalk::Verdict verdict) {
  connection().stop_reading();
  if (!is_open() || is_closing()) return;
  switch (verdict) {
    case FrameWalk::Verdict::fine:
    case FrameWalk::Verdict::slow_down:
      return close_for_abuse("unfinished messages of your address take too much memory: see limits.memory");
    case FrameWalk::Verdict::abuse:
      return close_for_abuse("too many frames");
    case FrameWalk::Verdict::broken:
      return close_at_once(kCloseProtocolError, "the length of a frame, or its bit for compression, is wrong");
    case FrameWalk::Verdict::too_large:
      flush();
      // The client's close frame would come only after the rest of its message.
      ends_with_close_frame_ = true;
      connection().linger_for_upload();
      Reply reply = refuse_long_message({});
      return reply.close_delay_ms != 0 ? act_on(std::move(reply)) : close_at_once(reply.close_code, reply.close_reason);
  }
}

void WebSocketSession::on_frame(const Message& message) {
  switch (static_cast<websocket::Opcode>(message.get_opcode())) {
    case websocket::Opcode::close:
      return on_close_frame(message.get_payload());
    case websocket::Opcode::ping:
      return on_ping(message.get_payload());
    case websocket::Opcode::pong:
      return;
    default:
      return on_message(message);
  }
}

void WebSocketSession::on_message(const Message& message) {
  shard().stats().messages_in.add(1);
  if (is_closing() || message.is_truncated()) return;
  const Endpoint& endpoint = protocol().endpoint();
  if (message.is_binary() != endpoint.binary)
    return close(kCloseUnsupportedData, std::string("messages must be ") + endpoint.form);
  const std::string& payload = message.get_payload();
  if (message.is_compressed()) {
    unpack(payload);
    return shard().inflater().trim();
  }
  // A message that crosses the limit with its last read was not truncated.
  const bool too_large = endpoint.skips_long_messages && payload.size() > protocol().message_bytes_max();
  too_large ? act_on(refuse_long_message(payload)) : handle(payload);
}

/// Handles a compressed message.
void WebSocketSession::unpack(std::string_view payload) {
  const Endpoint& endpoint = protocol().endpoint();
  Inflater& inflater = shard().inflater();
  switch (inflater.inflate(payload, protocol().message_bytes_max())) {
    case Inflater::Result::too_large:
      return act_on(refuse_long_message(inflater.start()));
    case Inflater::Result::too_many_blocks:
      return close(endpoint.too_large_code,
                   "a compressed message has too many deflate blocks for its size: flush less often");
    case Inflater::Result::broken:
      return close(kCloseInvalidPayload, "a compressed message is damaged");
    case Inflater::Result::message:
      break;
  }
  // The reader has checked the text of other messages.
  if (!endpoint.binary && !is_utf8(inflater.message())) return close(kCloseInvalidPayload, "a text is not UTF-8");
  handle(inflater.message());
}

/// Drops what the reader has collected of a message over the limit. The client is told before its upload ends, which may take longer
/// than it waits for an answer.
void WebSocketSession::skip_long_message() {
  Message* const message = reader_.arriving();
  if (message == nullptr || !message->is_binary())
    return close_at_once(kCloseUnsupportedData, "messages must be binary frames");
  // Twice as much, because deflate can make bytes longer.
  if (!message->truncate(2 * kLongMessageStartBytes) || is_closing()) return;
  if (!message->is_compressed()) return act_on(refuse_long_message(message->get_payload()));
  shard().inflater().inflate(message->get_payload(), kLongMessageStartBytes);
  act_on(refuse_long_message(shard().inflater().start()));
}

Reply WebSocketSession::refuse_long_message(std::string_view start) {
  const bool is_setting = protocol().endpoint().message_bytes_max == 0;
  const SizeLimit limit{protocol().message_bytes_max(), is_setting ? kDocumentMessageLimit : "the limit for a message"};
  const bool may_be_behind = shard().shared().may_be_behind.load(std::memory_order_relaxed);
  return protocol().on_too_large(client(), {start, over_limit("the message", limit), may_be_behind}, monotonic_ms());
}

void WebSocketSession::handle(std::string_view message) {
  ClientState& state = client();
  const MonotonicMs now_ms = connection().alive_ms();
  shard().throttle().charge(state.share, message.size(), now_ms);
  // A JSON client that has gone would not read `rate_limited`. So its publishes wait for the rate instead. The connection keeps
  // its place meanwhile, and has the same rate as one that stays. (Edits of binary clients wait in the node.)
  TokenBucket& publishes = state.publishes;
  const Rate rate = protocol().publish_rate(state);
  const bool is_over_rate = !protocol().endpoint().binary && !publishes.ready(rate, now_ms);
  if (is_over_rate && (shard().is_draining() || connection().input_is_complete())) publishes.lend();

  const access::TokenPtr token = state.access.token;
  act_on(protocol().on_message(state, message, now_ms));
  if (state.access.token != token) connection().check_by(now_ms + 1);
  if (publishes.lends() && !publishes.ready(rate, now_ms)) slow_down(publishes.wait_ms(rate, now_ms));
}

void WebSocketSession::act_on(Reply&& reply) {
  if (!reply.message.empty()) send_message(reply.message);
  if (reply.refusal && reply.close_code == 0) shard().refusals().count_message(*reply.refusal);
  if (reply.mistake) count_mistakes(1);
  if (reply.abuse != nullptr) close_for_abuse(reply.abuse);
  if (reply.close_code != 0 && reply.close_delay_ms == 0) {
    close(reply.close_code, std::move(reply.close_reason));
  } else if (reply.close_code != 0 && planned_close_ == nullptr) {
    const MonotonicMs due_ms = monotonic_ms() + reply.close_delay_ms;
    planned_close_ =
        std::make_unique<PlannedClose>(PlannedClose{due_ms, {reply.close_code, std::move(reply.close_reason)}});
    connection().check_by(due_ms);
  }
  if (reply.pause_ms != 0) slow_down(reply.pause_ms);
}

/// Counts wrong messages of the client. Too many close the connection.
void WebSocketSession::count_mistakes(std::uint32_t mistakes) {
  if (is_closing()) return;
  const MonotonicMs now_ms = monotonic_ms();
  for (; mistakes > 0; --mistakes) {
    if (!client().errors.take(kErrorRate, now_ms)) return close_for_abuse("too many errors");
  }
}

/// Does not read the client for that time, nor while it is over its message rate.
void WebSocketSession::slow_down(std::uint32_t pause_ms) {
  read_again_ms_ = std::max(read_again_ms_, connection().alive_ms() + pause_ms);
  if (std::exchange(over_rate_, true)) return;
  update_reading();
  connection().check_by(connection().alive_ms() + kRateCheckMs);
}

void WebSocketSession::pause(bool paused) {
  if (std::exchange(held_up_, paused) != paused) update_reading();
}

void WebSocketSession::update_reading() {
  const bool is_slowed = !shard().is_draining() && (over_rate_ || has_many_answers());
  connection().set_reading_paused(held_up_ || close_held_until_ms_ != 0 || is_slowed);
  discount_stall();
}

/// During a stalled write only the last ping is answered.
void WebSocketSession::on_ping(const std::string& payload) {
  if (has_close_frame()) return;
  if (!pings_.take(kPingRate, connection().alive_ms())) return close_for_abuse("too many pings");
  // The answers to earlier messages come first.
  flush();
  if (has_close_frame()) return;
  control_frame_ = reader_.control_frame(websocket::Opcode::pong, payload);
  flush();
}

// ---- frames out -----------------------------------------------------------------------------------------------------

bool WebSocketSession::deliver(const Outgoing& one, bool crowd) {
  const bool held = one.compressed != nullptr && reads_compressed_ && !connection().writing_ended();
  send(one.frames, one.messages, one.credit_bytes, crowd, held);
  if (one.mistakes > 0) count_mistakes(one.mistakes);
  return held;
}

void WebSocketSession::send_message(std::string_view message) {
  const bool binary = protocol().endpoint().binary;
  send(wire::frame_of(message, binary ? websocket::Opcode::binary : websocket::Opcode::text), 1, 0);
}

void WebSocketSession::flush() {
  if (!is_open()) return;
  Connection& socket = connection();
  const auto send_control_frame = [&] {
    if (control_frame_ != nullptr && !socket.writing()) socket.write(std::exchange(control_frame_, nullptr));
  };
  send_control_frame();
  send_outbox();
  // An empty outbox may have led to the close frame.
  send_control_frame();
  if (close_held_until_ms_ != 0 && !has_unsent_answers()) release_close_frame();
  if (ends_with_close_frame_ && has_close_frame() && control_frame_ == nullptr && !socket.writing()) socket.end();
}

// ---- deadlines ------------------------------------------------------------------------------------------------------

/// Time in which the node did not read does not count against the client's deadlines. A client that does not read what it is
/// sent still counts as silent, because the node may be waiting for that.
void WebSocketSession::discount_stall() {
  const MonotonicMs stalled_ms = connection().take_stalled_ms();
  if (stalled_ms == 0) return;
  walk_.postpone(stalled_ms);
  if (!has_many_answers() && !connection().writing()) unattended_ms_ = monotonic_ms();
}

void WebSocketSession::check_deadlines(MonotonicMs now_ms) {
  discount_stall();
  if (has_close_frame() && now_ms >= answer_due_ms_) return connection().end();
  if (now_ms >= close_due_ms()) return connection().cut();
  if (planned_close_ != nullptr && now_ms >= planned_close_->due_ms)
    close(planned_close_->close.code, planned_close_->close.reason);
  refresh_access(now_ms);
  if (over_rate_ && now_ms >= read_again_ms_ && walk_.may_go_on(now_ms, protocol().frame_limits())) {
    over_rate_ = false;
    update_reading();
  }
  if (close_held_until_ms_ != 0 && now_ms >= close_held_until_ms_) release_close_frame();
  MonotonicMs due_ms = check_activity(now_ms);
  due_ms = std::min(due_ms, close_due_ms());
  if (has_close_frame()) due_ms = std::min(due_ms, answer_due_ms_);
  if (close_held_until_ms_ != 0) due_ms = std::min(due_ms, close_held_until_ms_);
  if (planned_close_ != nullptr) due_ms = std::min(due_ms, planned_close_->due_ms);
  if (over_rate_) due_ms = std::min(due_ms, now_ms + kRateCheckMs);
  check_again(due_ms, now_ms);
}

/// Pings a silent client, and gives up on one that stays silent or sends a message too slowly. Returns when to check again.
MonotonicMs WebSocketSession::check_activity(MonotonicMs now_ms) {
  Connection& socket = connection();
  const MonotonicMs silent_ms = std::max(socket.alive_ms(), unattended_ms_);
  const MonotonicMs idle_ms = shard().limits().idle_ms;
  if (now_ms >= silent_ms + 2 * idle_ms) socket.end_writing();
  if (socket.writing_ended()) return now_ms + kLastInputCheckMs;
  if (now_ms >= silent_ms + idle_ms && pinged_ms_ <= silent_ms) {
    pinged_ms_ = now_ms;
    // A stalled write needs no ping: any progress counts as activity.
    if (!socket.writing() && !has_close_frame()) socket.write(reader_.control_frame(websocket::Opcode::ping, {}));
  }
  const MonotonicMs due_ms = silent_ms + (pinged_ms_ > silent_ms ? 2 : 1) * idle_ms;
  const MonotonicMs unfinished_ms = walk_.unfinished_since_ms();
  if (unfinished_ms == 0 || is_closing() || planned_close_ != nullptr) return due_ms;
  const MonotonicMs message_ms = (shard().shared().is_memory_short() ? kMessageShortMs : kMessageMs) +
                                 walk_.unfinished_bytes() / kMessageBytesPerMs;
  if (now_ms >= unfinished_ms + message_ms) close_for_abuse("a message took too long");
  return std::min(due_ms, now_ms + kMessageShortMs);
}

// ---- closing --------------------------------------------------------------------------------------------------------

/// Nothing can be sent behind the answer to a close frame. So the client's close frame is read only after the answers to earlier messages
/// are sent, or after kCloseMs.
void WebSocketSession::hold_close_frame() {
  close_held_until_ms_ = monotonic_ms() + kCloseMs;
  connection().check_by(close_held_until_ms_);
  update_reading();
  shard().flush_later(*this);
}

void WebSocketSession::release_close_frame() {
  close_held_until_ms_ = 0;
  update_reading();
}

void WebSocketSession::on_close_frame(const std::string& payload) {
  flush();
  if (!is_open()) return;
  ends_with_close_frame_ = true;
  if (!has_close_frame()) {
    is_leaving_ = !is_closing();
    send_close_frame(answer_to_close(payload));
  }
  flush();
}

void WebSocketSession::stop_if_read() {
  if (!is_closing() && !connection().has_unread_input()) stop();
}

void WebSocketSession::close(std::uint16_t code, std::string reason) {
  planned_close_ = nullptr;
  if (!is_closing()) connection().linger_for_upload();
  if (is_open() && !is_closing()) shard().refusals().count_close(code);
  ClientSession::close(code, std::move(reason));
}

void WebSocketSession::send_close(const Close& close) {
  send_close_frame({close.code, close_reason_of(close.reason)});
}

void WebSocketSession::close_for_abuse(const char* reason) {
  if (!is_open()) return;
  shard().stats().closed_for_abuse.add(1);
  connection().stop_reading();
  send_close_frame({kCloseTryAgainLater, close_reason_of(reason)}, kAbuseCloseHandshakeMs);
}

/// Handles no more input. The answers to earlier messages precede the close frame, as far as the socket takes them.
void WebSocketSession::close_at_once(std::uint16_t code, std::string_view reason) {
  flush();
  connection().stop_reading();
  send_close_frame({code, close_reason_of(reason)});
}

/// Drops the unsent frames. The connection ends with the client's answer, or after `wait_ms`.
void WebSocketSession::send_close_frame(const CloseFrame& close, MonotonicMs wait_ms) {
  if (!is_open() || has_close_frame()) return;
  abandon_outbox();
  control_frame_ = reader_.close_frame(close);
  if (control_frame_ == nullptr) return connection().cut();
  if (ends_connection(close.code)) ends_with_close_frame_ = true;
  answer_due_ms_ = monotonic_ms() + wait_ms;
  connection().check_by(answer_due_ms_);
  shard().flush_later(*this);
}

}  // namespace inkmesh::server
