#include "server/connection.h"

#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <utility>
#include <variant>

#include "base/clock.h"
#include "server/back_end.h"
#include "server/http_syntax.h"
#include "server/limits.h"
#include "server/proxy_protocol.h"
#include "server/refusal_texts.h"
#include "server/shard.h"
#include "wire/events.h"
#include "wire/frames.h"

namespace inkmesh::server {
namespace {

using websocketpp::connection_hdl;

/// While memory is short, an address may have so many connections.
constexpr std::uint32_t kNewcomersOfAddress = 8;

constexpr MonotonicMs kRateCheckMs = 50;          // how often a connection over its message rate is checked
constexpr MonotonicMs kLastInputCheckMs = 1'000;  // how often one is checked whose writing has ended
constexpr std::size_t kWriteBuffersMax = 64;      // of one write
constexpr std::size_t kWriteBytesMax = std::size_t{128} * 1024;

/// A connection with more unsent data is closed. Send credit and paused reading normally keep it far below this limit.
std::size_t outbox_bytes_max(const LimitSettings& limits) {
  return 2 * std::size_t{limits.outbox_bytes} + (std::size_t{1} << 20);
}

bool is_utf8(std::string_view text) {
  return websocketpp::utf8_validator::validate(std::string(text));
}

}  // namespace

void Connection::begin(WsConnection& websocket, Shard& shard, ConnId conn, asio::ip::tcp::socket&& socket,
                       const IpAddress& address, bool counted, bool admin) {
  adopt(std::move(socket));
  websocket_ = &websocket;
  shard_ = &shard;
  client_.conn = conn;
  address_ = address;
  address_counted_ = counted;
  admin_ = admin;
  phase_since_ms_ = monotonic_ms();
  client_.share = handshake_share_ = share_of(address);
  shard.queue_.enter(*this, client_.share, network_of(client_.share));
  // Each lambda holds one pointer, which std::function keeps without an allocation.
  WsConnection& ws = *websocket_;
  ws.set_validate_handler([this](const connection_hdl&) {
    try {
      return on_upgrade();
    } catch (const std::exception&) {
      return false;
    }
  });
  ws.set_open_handler([this](const connection_hdl&) { on_open(); });
  ws.set_message_handler(
      [this](const connection_hdl&, const Message::ptr& message) { guarded([&] { on_message(*message); }); });
  ws.set_ping_handler([this](const connection_hdl&, const std::string& payload) { return on_ping(payload); });
  ws.set_termination_handler([this](const WsConnection::ptr&) { on_terminated(); });
}

void Connection::open_stream(bool proxy) {
  check_again(phase_since_ms_ + kHandshakeMs);
  if (!proxy) return start_stream();
  await_bytes(kProxyHeaderBytes, [this] { guarded([this] { read_proxy_header(); }); });
}

/// A trusted proxy may send the header or leave it out.
void Connection::read_proxy_header() {
  std::array<char, kProxyHeaderBytesMax> header;
  const ssize_t got = recv(socket_fd(), header.data(), header.size(), MSG_PEEK | MSG_DONTWAIT);
  const std::string_view bytes(header.data(), got < 0 ? 0 : static_cast<std::size_t>(got));
  const std::size_t size = proxy_header_bytes(bytes);
  if (size == 0) return start_stream();
  if (size > header.size()) return cut();
  if (size > bytes.size()) return await_bytes(size, [this] { guarded([this] { read_proxy_header(); }); });
  static_cast<void>(recv(socket_fd(), header.data(), size, MSG_DONTWAIT));
  has_proxy_header_ = true;
  const auto client = proxied_client(bytes.substr(0, size));
  if (client && !count_address(*client)) {
    shard_->stats_.refused.add(1);
    return cut();
  }
  start_stream();
}

void Connection::start_stream() {
  http_ = std::make_unique<Http>();
  if (!shard_->tls_ || admin_) return read_request();
  encrypt(shard_->tls_.get(), [this](const std::error_code& error) {
    if (error) return websocket_->terminate(error);
    read_request();
  });
}

void Connection::run_handshake_step(std::function<void()> step) {
  shard_->shared_.handshakes.run(client_.share, std::move(step));
}

void Connection::set_phase(Phase phase) {
  ShardStats& stats = shard_->stats_;
  if (phase_ == Phase::handshake) {
    stats.handshakes.subtract(1);
    shard_->leave_handshakes(*this);
  }
  if (phase_ == Phase::open) stats.connections.subtract(1);
  if (phase == Phase::open) stats.connections.add(1);
  if (phase == Phase::handshake) {
    stats.handshakes.add(1);
    shard_->enter_handshakes(*this);
  }
  phase_ = phase;
  phase_since_ms_ = monotonic_ms();
}

// ---- the handshake --------------------------------------------------------------------------------------------------

bool Connection::on_upgrade() {
  const auto refusal = upgrade_refusal();
  if (!refusal) return true;
  if (refusal->over_limit) shard_->stats_.refused.add(1);
  WsConnection& ws = *websocket_;
  ws.set_status(static_cast<websocketpp::http::status_code::value>(refusal->status));
  ws.set_body(refusal->reason);
  return false;
}

bool Connection::allows_page(const HttpReader::Request& request) const {
  // Only a trusted proxy's request counts for another address than that of the connection.
  const bool by_proxy = !address_counted_ || (http_ && http_->forwarded);
  return shard_->pages_.allow(request.get_header("Origin"), host_of(request.get_uri(), request.get_header("Host")),
                              by_proxy ? request.get_header("X-Forwarded-Host") : std::string());
}

std::optional<Connection::Refusal> Connection::upgrade_refusal() {
  WsConnection& ws = *websocket_;
  const HttpReader::Request& request = ws.get_request();
  if (shard_->draining_) return Refusal{503, "the node is stopping"};
  if (protocol_ == nullptr) return Refusal{404, "WebSocket connections are made to " + shard_->paths()};
  // websocketpp would read a body as frames. Some proxies name the length of none.
  const std::string& length = request.get_header("Content-Length");
  const std::string wrong = "this is no WebSocket handshake of version 13";
  if ((!length.empty() && length != "0") || !request.get_header("Transfer-Encoding").empty()) {
    return Refusal{400, wrong};
  }
  if (!allows_page(request)) return Refusal{403, kForeignPage};
  if (!valid_websocket_key(request.get_header("Sec-WebSocket-Key"))) return Refusal{400, wrong};
  const std::string subprotocol = protocol_->endpoint().subprotocol;
  const auto& offered = ws.get_requested_subprotocols();
  if (std::find(offered.begin(), offered.end(), subprotocol) != offered.end()) {
    std::error_code ignored;
    ws.select_subprotocol(subprotocol, ignored);
  } else if (!request.get_header("Sec-WebSocket-Protocol").empty()) {
    return Refusal{400, "the node speaks the subprotocol " + subprotocol};
  }
  if (const auto reason = std::atomic_load(&shard_->shared_.refusal)) return Refusal{503, *reason};
  if (shard_->tokens_ != nullptr && !shard_->tokens_->knows_revocations())
    return Refusal{503, access::kRevocationsUnknown};
  if (!count_forwarded_address(request)) return Refusal{429, kManyOfAddress, true};
  if (!take_place()) return Refusal{503, kManyConnections, true};
  return std::nullopt;
}

/// Behind a trusted proxy: counts the address that X-Forwarded-For names. False at the limit.
bool Connection::count_forwarded_address(const HttpReader::Request& request) {
  if (address_counted_) return true;
  const IpAddress proxy = address_;
  const IpAddress client = shard_->proxies_.client_of(proxy, request.get_header("X-Forwarded-For"));
  if (client == proxy) return true;
  if (!count_address(client)) return false;
  if (http_) {
    http_->forwarded = true;
    http_->proxy = proxy;
  }
  return true;
}

/// False at the limit.
bool Connection::count_address(const IpAddress& client) {
  if (!shard_->shared_.addresses.enter(client, shard_->limits_.connections_per_address)) return false;
  address_ = client;
  address_counted_ = true;
  client_.share = share_of(client);
  shard_->queue_.enter(*this, client_.share, network_of(client_.share));
  return true;
}

/// Takes the place before the upgrade is accepted, so that no accepted connection is one too many.
bool Connection::take_place() {
  ServerShared& shared = shard_->shared_;
  // Of an address with some connections a further one is no newcomer.
  const bool memory_short = shared.memory_short.load(std::memory_order_relaxed);
  if (memory_short && shared.addresses.count(address_) > kNewcomersOfAddress) return false;
  std::atomic<std::uint32_t>& places = shard_->shared_.places;
  if (places.fetch_add(1, std::memory_order_relaxed) >= shard_->limits_.connections) {
    places.fetch_sub(1, std::memory_order_relaxed);
    return false;
  }
  holds_place_ = true;
  return true;
}

void Connection::on_open() {
  set_phase(Phase::open);
  if (protocol_->endpoint().binary) client_.conn = conn_as(ConnKind::binary, client_.conn);
  enter_frames();
  reads_compressed_ = !websocket_->get_response_header("Sec-WebSocket-Extensions").empty();
  const HttpReader::Request& request = websocket_->get_request();
  const std::string target(origin_form(request.get_uri()));
  client_.bearer = bearer_token(request.get_header("Authorization")).value_or("");
  const auto header = [&request](const char* name) { return std::string_view(request.get_header(name)); };
  AddressCounts& back_ends = shard_->shared_.back_ends;
  if (!protocol_->endpoint().binary && is_back_end(address_, header) && back_ends.enter(address_, UINT32_MAX))
    client_.back_ends = back_ends.count(address_);
  forget_request();
  check_again(phase_since_ms_ + std::min<MonotonicMs>(kTokenCheckMs, shard_->limits_.idle_ms));
  if (shard_->draining_) return close(kCloseServiceRestart, "the node is stopping");
  guarded([&] { act_on(protocol_->on_open(client_, target, phase_since_ms_)); });
}

/// Frees what only the handshake needed.
void Connection::forget_request() {
  WsConnection& ws = *websocket_;
  const_cast<HttpReader::Request&>(ws.get_request()) = HttpReader::Request();
  const_cast<ServerResponse&>(ws.get_response()) = ServerResponse();
}

// ---- messages in ----------------------------------------------------------------------------------------------------

/// A message needs nearly all members, and they have left the cache since the last one. They are loaded during the system call.
void Connection::on_readable(const asio::error_code& error) {
  constexpr std::size_t kCacheLineBytes = 64;
  for (std::size_t at = 0; at < sizeof(Connection); at += kCacheLineBytes)
    __builtin_prefetch(reinterpret_cast<const char*>(this) + at);
  Transport::on_readable(error);
}

void Connection::on_received(MonotonicMs now_ms) {
  // Without any other work there is no order to keep.
  if (shard_->queue_.empty() && !shard_->throttle_.is_on() && shard_->shared_.sink.idle())
    return handle_received(now_ms);
  shard_->queue_.add(*this);
}

Transport::Taken Connection::on_read(const char* data, std::size_t size) {
  if (protocol_ == nullptr || events_ != nullptr) {
    discount_stall();
    return {size};
  }
  FrameLimits limits = protocol_->frame_limits();
  limits.message_bytes_max = protocol_->message_bytes_max();
  // The walk refuses a long message before websocketpp would, which names no limit.
  websocket_->set_max_message_size(std::max(compressed_bytes_max(limits.message_bytes_max), limits.skipped_bytes_max));
  if (walk_.skips()) guarded([this] { skip_long_message(); });
  verdict_ = walk_.feed(data, size, alive_ms(), limits);
  discount_stall();
  const std::size_t accepted = walk_.accepted_bytes();
  if (verdict_ >= FrameWalk::Verdict::abuse) return {accepted};
  const Taken taken{accepted, accepted < size};
  if (phase_ != Phase::open) return taken;
  if (!hold_bytes(walk_.skips() ? 0 : walk_.unfinished_bytes())) return {0};
  if (verdict_ == FrameWalk::Verdict::slow_down) slow_down(0);
  if (taken.rest_is_kept && closing_since_ms_ == 0) hold_close_frame();
  return taken;
}

/// websocketpp answers a close frame at once, and nothing can be sent behind that answer. So it gets the client's close frame only after
/// the answers to earlier messages are sent, or after kCloseMs.
void Connection::hold_close_frame() {
  close_held_until_ms_ = monotonic_ms() + kCloseMs;
  check_again(monotonic_ms() + kRateCheckMs);  // not later than any check that it replaces
  update_reading();
  shard_->flush_later(*this);
}

void Connection::release_close_frame() {
  close_held_until_ms_ = 0;
  update_reading();
}

/// The messages before the refused one have been handled.
void Connection::on_input_refused() {
  if (phase_ != Phase::open) return cut();
  if (closing_since_ms_ != 0 || websocket_->get_state() != websocketpp::session::state::open) return;
  switch (verdict_) {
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
      linger_for_upload();
      Reply reply = refuse_long_message({});
      return reply.close_delay_ms != 0 ? act_on(std::move(reply)) : close_at_once(reply.close_code, reply.close_reason);
  }
}

/// Counts a long message or body that has not arrived completely. False: there is no memory for it.
bool Connection::hold_bytes(std::size_t bytes) {
  bytes = bytes / kMessagePartBytes * kMessagePartBytes;
  if (bytes == message_bytes_) return true;
  ByteShares& held = shard_->shared_.message_bytes;
  held.release(client_.share, std::exchange(message_bytes_, 0));
  const std::uint64_t free_bytes = shard_->shared_.free_bytes.load(std::memory_order_relaxed);
  // Half of the memory that would be free without this message: handling it takes a copy.
  const std::uint64_t all = std::max(free_bytes / 2 + bytes / 2, compressed_bytes_max(kFrameBytesMax));
  if (!held.hold(client_.share, bytes, all)) return false;
  message_bytes_ = bytes;
  return true;
}

void Connection::on_message(const Message& message) {
  shard_->stats_.messages_in.add(1);
  if (phase_ != Phase::open || closing_since_ms_ != 0 || message.is_truncated()) return;
  const Endpoint& endpoint = protocol_->endpoint();
  if (message.is_binary() != endpoint.binary)
    return close(kCloseUnsupportedData, std::string("messages must be ") + endpoint.form);
  const std::string& payload = message.get_payload();
  if (message.is_compressed()) {
    unpack(payload);
    return shard_->inflater_.trim();
  }
  // A message that crosses the limit with its last read was not truncated.
  const bool too_large = endpoint.skips_long_messages && payload.size() > protocol_->message_bytes_max();
  return too_large ? act_on(refuse_long_message(payload)) : handle(payload);
}

/// Handles a compressed message.
void Connection::unpack(std::string_view payload) {
  const Endpoint& endpoint = protocol_->endpoint();
  Inflater& inflater = shard_->inflater_;
  switch (inflater.inflate(payload, protocol_->message_bytes_max())) {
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
  // websocketpp has checked the text of other messages.
  if (!endpoint.binary && !is_utf8(inflater.message())) return close(kCloseInvalidPayload, "a text is not UTF-8");
  handle(inflater.message());
}

/// Drops what websocketpp has collected of a message over the limit. The client is told before its upload ends, which may take longer
/// than it waits for an answer.
void Connection::skip_long_message() {
  const Message::ptr message = websocket_->get_message(websocketpp::frame::opcode::continuation, 0);
  if (message == nullptr) return close_at_once(kCloseUnsupportedData, "messages must be binary frames");
  // Twice as much, because deflate can make bytes longer.
  if (!message->truncate(2 * kLongMessageStartBytes) || closing_since_ms_ != 0) return;
  if (!message->is_compressed()) return act_on(refuse_long_message(message->get_payload()));
  shard_->inflater_.inflate(message->get_payload(), kLongMessageStartBytes);
  act_on(refuse_long_message(shard_->inflater_.start()));
}

Reply Connection::refuse_long_message(std::string_view start) {
  const bool is_setting = protocol_->endpoint().message_bytes_max == 0;
  const SizeLimit limit{protocol_->message_bytes_max(), is_setting ? kDocumentMessageLimit : "the limit for a message"};
  const bool may_be_behind = shard_->shared_.may_be_behind.load(std::memory_order_relaxed);
  return protocol_->on_too_large(client_, {start, over_limit("the message", limit), may_be_behind}, monotonic_ms());
}

void Connection::handle(std::string_view message) {
  const MonotonicMs now_ms = alive_ms();
  shard_->throttle_.charge(client_.share, message.size(), now_ms);
  // A JSON client that has gone would not read `rate_limited`. So its publishes wait for the rate instead. The connection keeps
  // its place meanwhile, and has the same rate as one that stays. (Edits of binary clients wait in the node.)
  TokenBucket& publishes = client_.publishes;
  const Rate rate = protocol_->publish_rate(client_);
  if (!protocol_->endpoint().binary && !publishes.ready(rate, now_ms) && (shard_->draining_ || input_is_complete()))
    publishes.lend();

  const access::TokenPtr token = client_.access.token;
  act_on(protocol_->on_message(client_, message, now_ms));
  if (client_.access.token != token) check_again(now_ms + 1);
  if (publishes.lends() && !publishes.ready(rate, now_ms)) slow_down(publishes.wait_ms(rate, now_ms));
}

void Connection::act_on(Reply&& reply) {
  if (!reply.message.empty()) send_message(reply.message);
  if (reply.mistake) count_mistakes(1);
  if (reply.abuse != nullptr) close_for_abuse(reply.abuse);
  if (reply.close_code != 0 && reply.close_delay_ms == 0) {
    close(reply.close_code, std::move(reply.close_reason));
  } else if (reply.close_code != 0 && planned_close_ == nullptr) {
    planned_close_ = std::make_unique<PlannedClose>(
        PlannedClose{monotonic_ms() + reply.close_delay_ms, reply.close_code, std::move(reply.close_reason)});
    check_again(monotonic_ms() + kRateCheckMs);  // not later than any check that it replaces
  }
  if (reply.pause_ms != 0) slow_down(reply.pause_ms);
}

void Connection::slow_down(std::uint32_t pause_ms) {
  read_again_ms_ = std::max(read_again_ms_, alive_ms() + pause_ms);
  if (std::exchange(over_rate_, true)) return;
  update_reading();
  check_again(alive_ms() + kRateCheckMs);
}

void Connection::send_message(std::string_view message) {
  if (events_ != nullptr) return send_chunks(wire::event_of(message, kind_of(client_.conn)), 1);
  const bool binary = protocol_->endpoint().binary;
  send(wire::frame_of(message, binary ? websocket::Opcode::binary : websocket::Opcode::text), 1, 0);
}

/// True: websocketpp answers with a pong.
bool Connection::on_ping(const std::string& payload) {
  if (phase_ != Phase::open) return false;
  if (!pings_.take(kPingRate, alive_ms())) {
    close_for_abuse("too many pings");
    return false;
  }
  if (!writing() && websocket_->get_buffered_amount() == 0) return true;
  pong_due_ = true;
  pong_payload_ = payload;
  return false;
}

void Connection::count_mistakes(std::uint32_t mistakes) {
  if (phase_ != Phase::open || closing_since_ms_ != 0) return;
  const MonotonicMs now_ms = monotonic_ms();
  for (; mistakes > 0; --mistakes) {
    if (!client_.errors.take(kErrorRate, now_ms)) return close_for_abuse("too many errors");
  }
}

void Connection::pause(bool paused) {
  if (phase_ != Phase::open || held_up_ == paused) return;
  held_up_ = paused;
  update_reading();
}

void Connection::update_reading() {
  set_reading_paused(held_up_ || close_held_until_ms_ != 0 || (!shard_->draining_ && (over_rate_ || answers_waiting_)));
  discount_stall();
}

// ---- frames out -----------------------------------------------------------------------------------------------------

void Connection::send(const SharedBytes& frames, std::size_t messages, std::size_t credit_bytes, bool crowd,
                      bool held) {
  if (phase_ != Phase::open || closing_since_ms_ != 0) return;
  // Send credit alone bounds a stream, whose long ids may exceed this limit once.
  if (outbox_.bytes() + frames->size() > outbox_bytes_max(shard_->limits_) && events_ == nullptr) end_writing();
  if (writing_ended()) {
    // The node may wait for this credit before it lets reading continue.
    outbox_.skip(credit_bytes);
    return shard_->report_later(*this);
  }
  outbox_.push(frames, frames->size(), credit_bytes, held);
  ShardStats& stats = shard_->stats_;
  stats.frames_out.add(messages);
  stats.outbox_bytes.add(frames->size());
  stats.outbox_bytes_max.raise_to(outbox_.bytes());
  if (!answers_waiting_ && outbox_.creditless_bytes() > answers_bytes_max()) {
    answers_waiting_ = true;
    update_reading();
  }
  if (!held) flush_later(crowd);
}

void Connection::release(const SharedBytes& frames, const SharedBytes& form, bool crowd) {
  if (!outbox_.release(frames, form, form->size())) return;
  ShardStats& stats = shard_->stats_;
  stats.bytes_saved.add(frames->size() - std::min(frames->size(), form->size()));
  stats.outbox_bytes.add(form->size());
  stats.outbox_bytes.subtract(frames->size());
  flush_later(crowd);
}

void Connection::flush_later(bool crowd) {
  if (crowd) {
    shard_->flush_with_crowd(*this);
  } else {
    shard_->flush_later(*this);
  }
}

/// What the node lets a connection have unsent. That is less than `limits.outbox_bytes` while memory is short.
/// It must not be larger than the windows of the senders, which are the core and Documents::set_memory(). Credit is returned at once only
/// for an eighth of this window, so a sender with a smaller one would stall until the next periodic report.
std::size_t Connection::window_bytes() const {
  const std::uint64_t free_bytes = shard_->shared_.free_bytes.load(std::memory_order_relaxed);
  return std::clamp<std::uint64_t>(free_bytes / 1000, kAnswersBytesMin, shard_->limits_.outbox_bytes);
}

/// More answers stop the reading of requests.
std::size_t Connection::answers_bytes_max() const {
  return std::min<std::size_t>(window_bytes(), shard_->limits_.outbox_bytes / 2);
}

bool Connection::can_write() {
  return phase_ == Phase::open && !writing() && !outbox_.in_flight() &&
         (events_ != nullptr || websocket_->get_state() == websocketpp::session::state::open);
}

void Connection::flush() {
  // Closing below calls on_written(), which calls this function again.
  if (std::exchange(flushing_, true)) return;
  // Here, so that a poll has all events of a turn.
  if (events_ != nullptr && events_->poll) end_poll_if_due(monotonic_ms());
  while (outbox_.waiting() && can_write()) {
    std::array<iovec, kWriteBuffersMax> buffers;
    std::size_t count = 0;
    std::size_t bytes = 0;
    outbox_.next(kWriteBuffersMax, kWriteBytesMax, [&](const SharedBytes& frames) {
      buffers[count++] = iovec{const_cast<char*>(frames->data()), frames->size()};
      bytes += frames->size();
    });
    const std::size_t sent = send_now(buffers.data(), count);
    const std::size_t before = outbox_.bytes();
    const std::size_t sent_of_next = outbox_.sent(sent);
    on_sent(before);
    if (sent < bytes) finish(outbox_.take(), sent_of_next);
  }
  if (close_code_ != 0 && can_write() && outbox_.empty()) {
    send_close_frame(std::exchange(close_code_, std::uint16_t{0}), close_reason_);
  }
  if (close_held_until_ms_ != 0 && outbox_.creditless_bytes() == 0) release_close_frame();
  flushing_ = false;
}

void Connection::on_written() {
  if (phase_ == Phase::answering && !writing()) return on_answered();
  if (phase_ != Phase::open) return;
  const bool close_is_ahead = close_code_ != 0 || planned_close_ != nullptr;
  if (ends_with_close_frame_ && !close_is_ahead && !writing() && websocket_->get_buffered_amount() == 0)
    return websocket_->terminate({});
  if (outbox_.in_flight() && !writing()) {
    const std::size_t before = outbox_.bytes();
    outbox_.in_flight_sent();
    on_sent(before);
  }
  if (pong_due_ && !writing()) {
    pong_due_ = false;
    std::error_code error;
    websocket_->pong(pong_payload_, error);
    if (!error) return;  // this function is called again once the pong is sent
  }
  flush();
}

/// Updates statistics and credit after a write. `bytes_before`: the size of the outbox before it.
void Connection::on_sent(std::size_t bytes_before) {
  const std::size_t sent = bytes_before - outbox_.bytes();
  if (!writing_ended()) shard_->stats_.bytes_out.add(sent);
  shard_->stats_.outbox_bytes.subtract(sent);
  if (answers_waiting_ && outbox_.creditless_bytes() < answers_bytes_max() / 2) {
    answers_waiting_ = false;
    update_reading();
  }
  if (outbox_.credit() >= window_bytes() / 8) {
    report_credit();
  } else if (outbox_.credit() > 0) {
    shard_->report_later(*this);
  }
}

void Connection::report_credit() {
  if (phase_ != Phase::open || outbox_.credit() == 0) return;
  shard_->credits_.push_back(SendCredit{id(), outbox_.take_credit()});
  shard_->flush_later();
}

// ---- deadlines ------------------------------------------------------------------------------------------------------

void Connection::check_again(MonotonicMs due_ms) {
  tick_ = shard_->wheel_.add(id(), due_ms);
}

/// Time in which the node did not read does not count against the client's deadlines. A client that does not read what it is
/// sent still counts as silent, because the node may be waiting for that.
void Connection::discount_stall() {
  const MonotonicMs stalled_ms = take_stalled_ms();
  if (stalled_ms == 0) return;
  walk_.postpone(stalled_ms);
  if (phase_ == Phase::handshake) phase_since_ms_ += stalled_ms;
  if (!answers_waiting_ && !writing()) unattended_ms_ = monotonic_ms();
}

MonotonicMs Connection::silent_since_ms() const {
  return std::max(alive_ms(), unattended_ms_);
}

void Connection::check_deadlines(std::uint64_t tick, MonotonicMs now_ms) {
  if (tick != tick_) return;
  discount_stall();
  const MonotonicMs complete_ms = input_complete_since_ms();
  if (phase_ != Phase::closed && complete_ms != 0 && now_ms >= complete_ms + kLastInputMs) return cut();
  MonotonicMs due_ms = 0;
  switch (phase_) {
    case Phase::handshake:
      // From now on websocketpp has a timer for it.
      if (started_) return;
      due_ms = phase_since_ms_ + (idle() ? kHttpIdleMs : kHandshakeMs);
      if (http_ != nullptr) due_ms += http_->reader.cursor_bytes() / kMessageBytesPerMs;
      if (now_ms >= due_ms && (http_ == nullptr || in_tls_handshake())) return cut();
      break;
    case Phase::receiving:
      due_ms = std::max(silent_since_ms(), phase_since_ms_) + kHttpReadMs;
      break;
    case Phase::waiting:
      due_ms = answer_due_ms();
      if (now_ms >= due_ms) return answer_for_late_node();
      break;
    case Phase::answering:
      due_ms = std::max(alive_ms(), phase_since_ms_) + kHttpWriteMs;
      break;
    case Phase::open:
      return check_open(now_ms);
    case Phase::closed:
      due_ms = linger_until_ms();
      if (now_ms >= due_ms) return close_socket();
      break;
  }
  if (now_ms < due_ms) return check_again(due_ms);
  end_writing();
  check_again(now_ms + kLastInputCheckMs);
}

void Connection::check_tokens(MonotonicMs now_ms) {
  if (phase_ == Phase::open && client_.access.token != nullptr) guarded([&] { refresh_access(now_ms); });
}

void Connection::refresh_access(MonotonicMs now_ms) {
  const char* const reason = protocol_->refresh(client_, now_ms - phase_since_ms_);
  if (reason == nullptr) return;
  // A stream has no close frame to carry the reason.
  if (events_ != nullptr) send_message(error_json(401, reason));
  close(protocol_->refusal_code(reason), reason);
}

void Connection::check_open(MonotonicMs now_ms) {
  // A proxy that holds a poll back would discard it if it were cut off.
  const bool is_poll = events_ != nullptr && events_->poll;
  if (closing_since_ms_ != 0 && !is_poll && !shard_->draining_ && now_ms >= closing_since_ms_ + kCloseMs) return cut();
  if (planned_close_ != nullptr && now_ms >= planned_close_->due_ms)
    close(planned_close_->code, planned_close_->reason);
  refresh_access(now_ms);
  if (over_rate_ && now_ms >= read_again_ms_ && walk_.may_go_on(now_ms, protocol_->frame_limits())) {
    over_rate_ = false;
    update_reading();
  }
  if (close_held_until_ms_ != 0 && now_ms >= close_held_until_ms_) release_close_frame();
  MonotonicMs due = events_ != nullptr ? check_events(now_ms) : check_activity(now_ms);
  if (phase_ != Phase::open) return;
  if (close_held_until_ms_ != 0) due = std::min(due, close_held_until_ms_);
  if (planned_close_ != nullptr) due = std::min(due, planned_close_->due_ms);
  if (closing_since_ms_ != 0 && !is_poll) due = std::min(due, closing_since_ms_ + kCloseMs);
  if (over_rate_) due = std::min(due, now_ms + kRateCheckMs);
  if (const access::Token* token = client_.access.token.get()) {
    const std::int64_t left_s = token->expires_s + access::kClockToleranceS - wall_s() + 1;
    due = std::min(due, now_ms + 1'000 * static_cast<MonotonicMs>(std::max<std::int64_t>(1, left_s)));
  } else if (!client_.opened || (protocol_->endpoint().binary && shard_->tokens_ != nullptr)) {
    // A JSON client that has opened without a token stays anonymous. Others may still owe one.
    const bool before_hello_deadline = now_ms < phase_since_ms_ + kHelloMs;
    due = std::min(due, now_ms + kTokenCheckMs);
    if (before_hello_deadline) due = std::min(due, phase_since_ms_ + kHelloMs);
  }
  check_again(std::max(due, now_ms + 1));
}

/// Pings a silent client, and gives up on one that stays silent or sends a message too slowly. Returns when to check again.
MonotonicMs Connection::check_activity(MonotonicMs now_ms) {
  const MonotonicMs silent_ms = silent_since_ms();
  const MonotonicMs idle = shard_->limits_.idle_ms;
  if (now_ms >= silent_ms + 2 * idle) end_writing();
  if (writing_ended()) return now_ms + kLastInputCheckMs;
  if (now_ms >= silent_ms + idle && pinged_ms_ <= silent_ms) {
    std::error_code ignored;
    websocket_->ping(std::string(), ignored);
    pinged_ms_ = now_ms;
  }
  const MonotonicMs due = pinged_ms_ > silent_ms ? silent_ms + 2 * idle : silent_ms + idle;
  const MonotonicMs unfinished = walk_.unfinished_since_ms();
  if (unfinished == 0 || closing_since_ms_ != 0 || planned_close_ != nullptr) return due;
  const bool memory_short = shard_->shared_.memory_short.load(std::memory_order_relaxed);
  const MonotonicMs message_ms =
      (memory_short ? kMessageShortMs : kMessageMs) + walk_.unfinished_bytes() / kMessageBytesPerMs;
  if (now_ms >= unfinished + message_ms) close_for_abuse("a message took too long");
  return std::min(due, now_ms + kMessageShortMs);
}

// ---- closing --------------------------------------------------------------------------------------------------------

void Connection::begin_stop(std::uint32_t retry_ms) {
  if (phase_ != Phase::open) return;
  if (const std::string message = protocol_->goaway(retry_ms); !message.empty()) send_message(message);
  update_reading();
  stop_if_read();
}

void Connection::stop_if_read() {
  if (events_ != nullptr) return end_events();
  if (phase_ != Phase::open || closing_since_ms_ != 0 || has_unread_input()) return;
  // Posted, so that the handler of a completed read runs first.
  dispatch([this, keep = get_shared()] {
    if (!has_unread_input()) stop();
  });
}

bool Connection::stop() {
  if (phase_ != Phase::open || closing_since_ms_ != 0) return false;
  close(kCloseServiceRestart, "the node stops");
  return true;
}

void Connection::close(std::uint16_t code, std::string reason) {
  planned_close_ = nullptr;
  if (phase_ != Phase::open || closing_since_ms_ != 0) return;
  closing_since_ms_ = monotonic_ms();
  close_code_ = code;
  close_reason_ = std::move(reason);
  if (events_ == nullptr) linger_for_upload();
  check_again(closing_since_ms_ + kCloseMs);
  shard_->flush_later(*this);
}

void Connection::close_for_abuse(const char* reason) {
  if (phase_ != Phase::open) return;
  shard_->stats_.closed_for_abuse.add(1);
  websocket_->set_close_handshake_timeout(kAbuseCloseHandshakeMs);
  close_at_once(kCloseTryAgainLater, reason);
}

/// Drops unsent frames, and handles no more input.
void Connection::close_at_once(std::uint16_t code, std::string_view reason) {
  const std::size_t before = outbox_.bytes();
  outbox_.clear();
  shard_->stats_.outbox_bytes.subtract(before - outbox_.bytes());
  closing_since_ms_ = monotonic_ms();
  close_code_ = 0;
  stop_reading();
  send_close_frame(code, reason);
}

void Connection::send_close_frame(std::uint16_t code, std::string_view reason) {
  if (events_ != nullptr) return finish_events();
  std::error_code error;
  websocket_->close(code, close_reason_of(reason), error);
  if (error) cut();
}

void Connection::cut() {
  forget_lingering();
  websocket_->terminate(websocketpp::error::make_error_code(websocketpp::error::general));
}

void Connection::on_terminated() {
  if (phase_ == Phase::closed) return;
  // The last credit comes before ConnClosed.
  shard_->tell_credits();
  if (protocol_ != nullptr) {
    const bool client_closed = websocket_->get_remote_close_code() != websocketpp::close::status::abnormal_close;
    if (client_closed && closing_since_ms_ == 0) protocol_->on_leaving(client_, alive_ms());
    protocol_->on_closed(client_);
  }
  end_request();
  shard_->stats_.outbox_bytes.subtract(outbox_.bytes());
  outbox_.clear();
  outbox_.in_flight_sent();
  set_phase(Phase::closed);
  if (linger_until_ms() != 0) check_again(linger_until_ms());
}

void Connection::on_socket_closed() {
  on_terminated();
  if (address_counted_) shard_->shared_.addresses.leave(address_);
  if (client_.back_ends != 0) shard_->shared_.back_ends.leave(address_);
  shard_->shared_.sockets.fetch_sub(1, std::memory_order_relaxed);
  shard_->remove(*this);
}

}  // namespace inkmesh::server
