#include "server/client_session.h"

#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "base/clock.h"
#include "server/limits.h"
#include "server/shard.h"

namespace inkmesh::server {
namespace {

constexpr std::size_t kWriteBuffersMax = 64;  // of one write
constexpr std::size_t kWriteBytesMax = std::size_t{128} * 1024;

/// A connection with more unsent data is closed. Send credit and paused reading normally keep it far below this limit.
std::size_t outbox_bytes_max(const LimitSettings& limits) {
  return 2 * std::size_t{limits.outbox_bytes} + (std::size_t{1} << 20);
}

/// A short answer, such as a refusal, takes several times its length: the string's spare capacity, its header and the outbox's entry.
std::uint32_t overhead_of(const std::string& frames) {
  constexpr std::size_t kFixedBytes = 128;
  return static_cast<std::uint32_t>(frames.capacity() - frames.size() + kFixedBytes);
}

}  // namespace

ClientSession::ClientSession(Connection& connection, ClientProtocol& protocol, ConnKind kind)
    : is_stream_(is_stream(kind)), connection_(connection), shard_(connection.shard()), protocol_(protocol) {
  client_.conn = conn_as(kind, connection.id());
  client_.share = connection.share();
}

void ClientSession::open(MonotonicMs now_ms) {
  stage_ = Stage::open;
  opened_ms_ = now_ms;
  shard_.stats().connections.add(1);
}

void ClientSession::on_end() {
  // The last credit comes before ConnClosed.
  shard_.tell_credits();
  protocol_.on_closed(client_);
  shard_.stats().outbox_bytes.subtract(outbox_.bytes());
  outbox_ = {};
  if (std::exchange(stage_, Stage::ended) == Stage::open) shard_.stats().connections.subtract(1);
}

// ---- frames out -----------------------------------------------------------------------------------------------------

void ClientSession::send(const SharedBytes& frames, std::size_t messages, std::size_t credit_bytes, bool crowd,
                         bool held) {
  if (!is_open() || is_closing()) return;
  // Send credit alone bounds a stream, whose long ids may exceed this limit once.
  if (outbox_.bytes() + frames->size() > outbox_bytes_max(shard_.limits()) && !is_stream_) connection_.end_writing();
  // The node may wait for this credit before it lets reading continue.
  if (connection_.writing_ended()) return skip(credit_bytes);
  outbox_.push(frames, frames->size(), credit_bytes, held, overhead_of(*frames));
  ShardStats& stats = shard_.stats();
  stats.frames_out.add(messages);
  stats.outbox_bytes.add(frames->size());
  stats.outbox_bytes_max.raise_to(outbox_.bytes());
  if (!has_many_answers_ && outbox_.creditless_bytes() > answers_bytes_max()) {
    has_many_answers_ = true;
    update_reading();
  }
  if (!held) flush_later(crowd);
}

void ClientSession::skip(std::size_t credit_bytes) {
  outbox_.skip(credit_bytes);
  shard_.report_later(*this);
}

void ClientSession::release(const SharedBytes& frames, const SharedBytes& form, bool crowd) {
  if (!outbox_.release(frames, form, form->size())) return;
  ShardStats& stats = shard_.stats();
  stats.bytes_saved.add(frames->size() - std::min(frames->size(), form->size()));
  stats.outbox_bytes.add(form->size());
  stats.outbox_bytes.subtract(frames->size());
  flush_later(crowd);
}

void ClientSession::flush_later(bool crowd) {
  crowd ? shard_.flush_with_crowd(*this) : shard_.flush_later(*this);
}

/// What the node lets a connection have unsent. That is less than `limits.outbox_bytes` while memory is short.
/// It must not be larger than the windows of the senders, which are the core and Documents::set_memory(). Credit is returned at once only
/// for an eighth of this window, so a sender with a smaller one would stall until the next periodic report.
std::size_t ClientSession::window_bytes() const {
  const std::uint64_t free_bytes = shard_.shared().free_bytes.load(std::memory_order_relaxed);
  return std::clamp<std::uint64_t>(free_bytes / 1000, kAnswersBytesMin, shard_.limits().outbox_bytes);
}

/// More answers stop the reading of requests.
std::size_t ClientSession::answers_bytes_max() const {
  return std::max(window_bytes() / 2, kAnswersBytesMin);
}

void ClientSession::send_outbox() {
  while (outbox_.waiting() && !connection_.writing()) {
    std::array<iovec, kWriteBuffersMax> buffers;
    std::size_t count = 0;
    std::size_t bytes = 0;
    outbox_.next(kWriteBuffersMax, kWriteBytesMax, [&](const SharedBytes& frames) {
      buffers[count++] = iovec{const_cast<char*>(frames->data()), frames->size()};
      bytes += frames->size();
    });
    const std::size_t sent = connection_.send_now(buffers.data(), count);
    const std::size_t before = outbox_.bytes();
    const std::size_t sent_of_next = outbox_.sent(sent);
    on_sent(before);
    if (sent < bytes) connection_.finish(outbox_.take(), sent_of_next);
  }
  if (close_ != nullptr && is_open() && outbox_.empty() && !connection_.writing())
    send_close(*std::exchange(close_, nullptr));
}

void ClientSession::on_written() {
  if (outbox_.in_flight()) {
    const std::size_t before = outbox_.bytes();
    outbox_.in_flight_sent();
    on_sent(before);
  }
  flush();
}

/// Updates statistics and credit after a write. `bytes_before`: the size of the outbox before it.
void ClientSession::on_sent(std::size_t bytes_before) {
  const std::size_t sent = bytes_before - outbox_.bytes();
  if (!connection_.writing_ended()) shard_.stats().bytes_out.add(sent);
  shard_.stats().outbox_bytes.subtract(sent);
  if (has_many_answers_ && outbox_.creditless_bytes() < answers_bytes_max() / 2) {
    has_many_answers_ = false;
    update_reading();
  }
  if (outbox_.credit() >= window_bytes() / 8) {
    report_credit();
  } else if (outbox_.credit() > 0) {
    shard_.report_later(*this);
  }
}

void ClientSession::report_credit() {
  if (is_open() && outbox_.credit() > 0) shard_.tell_later(SendCredit{id(), outbox_.take_credit()});
}

// ---- the token ------------------------------------------------------------------------------------------------------

void ClientSession::check_tokens(MonotonicMs now_ms) {
  if (client_.access.token != nullptr) connection_.guarded([&] { refresh_access(now_ms); });
}

void ClientSession::refresh_access(MonotonicMs now_ms) {
  if (!is_open()) return;
  if (const char* const reason = protocol_.refresh(client_, now_ms - opened_ms_)) return refuse(reason);
  if (std::exchange(client_.needs_refresh, false)) connection_.check_by(now_ms + 1'000);
}

void ClientSession::refuse(const char* reason) {
  Reply reply = protocol_.close_for(reason);
  close(reply.close_code, std::move(reply.close_reason));
}

void ClientSession::check_again(MonotonicMs due_ms, MonotonicMs now_ms) {
  if (!is_open()) return;
  if (const access::Token* token = client_.access.token.get()) {
    const std::int64_t left_s = token->expires_s + access::kClockToleranceS - wall_s() + 1;
    due_ms = std::min(due_ms, now_ms + 1'000 * static_cast<MonotonicMs>(std::max<std::int64_t>(1, left_s)));
  } else if (!client_.opened || (protocol_.endpoint().binary && shard_.tokens() != nullptr)) {
    // A JSON client that has opened without a token stays anonymous. Others may still owe one.
    due_ms = std::min(due_ms, now_ms + kTokenCheckMs);
    if (now_ms < opened_ms_ + kHelloMs) due_ms = std::min(due_ms, opened_ms_ + kHelloMs);
  }
  connection_.check_by(std::max(due_ms, now_ms + 1));
}

// ---- closing --------------------------------------------------------------------------------------------------------

void ClientSession::begin_stop(std::uint32_t retry_ms) {
  if (!is_open()) return;
  if (const std::string message = protocol_.goaway(retry_ms); !message.empty()) send_message(message);
  update_reading();
  stop_if_read();
}

bool ClientSession::stop() {
  if (!is_open() || is_closing()) return false;
  close(kCloseServiceRestart, "the node stops");
  return true;
}

void ClientSession::close(std::uint16_t code, std::string reason) {
  if (!is_open() || is_closing()) return;
  close_ = std::make_unique<Close>(Close{code, std::move(reason)});
  closing_since_ms_ = monotonic_ms();
  connection_.check_by(close_due_ms());
  shard_.flush_later(*this);
}

void ClientSession::abandon_outbox() {
  const std::size_t before = outbox_.bytes();
  outbox_.clear();
  shard_.stats().outbox_bytes.subtract(before - outbox_.bytes());
  close_ = nullptr;
  closing_since_ms_ = monotonic_ms();
}

MonotonicMs ClientSession::close_due_ms() const {
  // A stopping node has a time of its own for all connections.
  const bool has_deadline = is_closing() && !shard_.is_draining();
  return has_deadline ? closing_since_ms_ + kCloseMs : std::numeric_limits<MonotonicMs>::max();
}

}  // namespace inkmesh::server
