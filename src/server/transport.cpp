#include "server/transport.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <string_view>
#include <utility>

#include <openssl/err.h>
#include <openssl/sslerr.h>

#include <asio/error.hpp>

#include "access/tls.h"
#include "server/http.h"
#include "server/limits.h"

namespace inkmesh::server {
namespace {

using websocketpp::transport::error::make_error_code;

constexpr std::size_t kBuffersInOneWrite = 64;
/// Clients ask for new keys after some gigabytes.
constexpr std::uint32_t kKeyUpdatesMax = 100;
constexpr std::size_t kRecordBytesMax = std::size_t{16} << 10;  // of TLS

// How long and how much is read and dropped after the shutdown.
constexpr std::size_t kLingerBytesPerMs = 32;
constexpr MonotonicMs kLingerMs = 1'000;          // and longer while kLingerBytesPerMs arrive,
constexpr MonotonicMs kLingerSilenceMs = 10'000;  // but never longer than this after the last byte
constexpr std::size_t kLingerBytes = std::size_t{256} << 10;
constexpr std::size_t kLingerUploadBytes = std::size_t{1} << 30;
constexpr std::size_t kDroppedAtOnceBytes = std::size_t{64} << 10;

/// For browsers that were given an http:// address.
HttpResponse not_encrypted() {
  HttpResponse answer;
  answer.status = 400;
  answer.content_type = "text/plain";
  answer.body = "This port speaks HTTPS: begin the address with https://\n";
  return answer;
}

Transport::error_code translated(const asio::error_code& error) {
  return error == asio::error::eof ? make_error_code(websocketpp::transport::error::eof) : error;
}

}  // namespace

void Transport::adopt(asio::ip::tcp::socket&& socket) {
  socket_.emplace(std::move(socket));
  fd_ = socket_->native_handle();
  alive_ms_ = monotonic_ms();
}

Transport::timer_ptr Transport::set_timer(long duration_ms, websocketpp::transport::timer_handler handler) {
  auto timer = std::make_shared<asio::steady_timer>(socket_->get_executor(), std::chrono::milliseconds(duration_ms));
  timer->async_wait([timer, keep = get_shared(), handler = std::move(handler)](const asio::error_code& error) {
    handler(error ? make_error_code(websocketpp::transport::error::operation_aborted) : error_code());
  });
  return timer;
}

void Transport::await_bytes(std::size_t count, std::function<void()> then) {
  const int least = static_cast<int>(count);
  setsockopt(fd_, SOL_SOCKET, SO_RCVLOWAT, &least, sizeof least);
  socket_->async_wait(asio::ip::tcp::socket::wait_read,
                      [this, keep = get_shared(), then = std::move(then)](const asio::error_code& error) {
                        if (error || shut_down_ || closed_) return;
                        const int any = 1;
                        setsockopt(fd_, SOL_SOCKET, SO_RCVLOWAT, &any, sizeof any);
                        then();
                      });
}

// ---- TLS ------------------------------------------------------------------------------------------------------------

void Transport::encrypt(SSL_CTX* context, websocketpp::transport::init_handler ready) {
  tls_ = std::make_unique<Tls>();
  tls_->ssl.reset(SSL_new(context));
  SSL_set_fd(tls_->ssl.get(), fd_);
  SSL_set_accept_state(tls_->ssl.get());
  access::count_key_updates(tls_->ssl.get(), tls_->key_updates);
  tls_->on_ready = std::move(ready);
  on_handshake_step(SSL_ERROR_WANT_READ);
}

void Transport::continue_handshake() {
  tls_->in_step = true;
  run_handshake_step([this, keep = get_shared()]() mutable {
    SSL* const ssl = tls_->ssl.get();
    const int error = access::tls_call(ssl, [ssl] { return SSL_do_handshake(ssl); }).error;
    const bool is_http = error == SSL_ERROR_SSL && ERR_GET_REASON(ERR_peek_error()) == SSL_R_HTTP_REQUEST;
    if (is_http) {
      const HttpResponse refusal = not_encrypted();
      const std::string answer = head_of(refusal, false) + refusal.body;
      static_cast<void>(::send(fd_, answer.data(), answer.size(), MSG_NOSIGNAL | MSG_DONTWAIT));
      // With unread bytes, close() would reset the connection, and the client would lose the answer.
      std::array<char, 16384> request;
      static_cast<void>(::recv(fd_, request.data(), request.size(), MSG_DONTWAIT));
    }
    // The last reference must not end on this thread.
    const auto executor = socket_->get_executor();
    asio::post(executor, [this, kept = std::move(keep), error] {
      tls_->in_step = false;
      on_handshake_step(error);
    });
  });
}

void Transport::on_handshake_step(int result) {
  if (closed_) return finish_close();
  if (result == SSL_ERROR_NONE) return end_handshake({});
  if (result != SSL_ERROR_WANT_READ && result != SSL_ERROR_WANT_WRITE) {
    return end_handshake(make_error_code(websocketpp::transport::error::tls_error));
  }
  const auto room =
      result == SSL_ERROR_WANT_READ ? asio::ip::tcp::socket::wait_read : asio::ip::tcp::socket::wait_write;
  socket_->async_wait(room, [this, keep = get_shared()](const asio::error_code& error) {
    if (closed_ || shut_down_) return;
    error ? end_handshake(translated(error)) : continue_handshake();
  });
}

void Transport::end_handshake(error_code error) {
  alive_ms_ = monotonic_ms();
  // Until now another thread has read the socket, which net::Socket does not allow.
  if (!error) SSL_set0_rbio(tls_->ssl.get(), socket_->make_bio().release());
  if (const auto handler = std::exchange(tls_->on_ready, nullptr)) handler(error);
}

void Transport::read_encrypted() {
  SSL* const ssl = tls_->ssl.get();
  const access::TlsResult result =
      access::tls_call(ssl, [&] { return SSL_read(ssl, read_buffer_, static_cast<int>(read_buffer_bytes_)); });
  if (result.error == SSL_ERROR_NONE) return on_read_done({}, result.bytes);
  if (tls_->key_updates < kKeyUpdatesMax) {
    if (result.error == SSL_ERROR_WANT_READ) return socket_->await_input(get_shared());
    if (result.error == SSL_ERROR_WANT_WRITE) {
      return socket_->async_wait(asio::ip::tcp::socket::wait_write,
                                 [this, keep = get_shared()](const asio::error_code& error) { on_readable(error); });
    }
  }
  on_read_done(result.error == SSL_ERROR_ZERO_RETURN ? asio::error::make_error_code(asio::error::eof)
                                                     : asio::error::make_error_code(asio::error::connection_reset),
               0);
}

/// Sends up to a record. What the socket does not take counts as sent all the same: it follows by itself.
std::size_t Transport::send_encrypted(const iovec* parts, std::size_t count) {
  if (blocked_) return 0;
  std::array<char, kRecordBytesMax> record;
  std::size_t size = 0;
  for (std::size_t i = 0; i < count && size < record.size(); ++i) {
    const std::size_t taken = std::min(parts[i].iov_len, record.size() - size);
    std::memcpy(record.data() + size, parts[i].iov_base, taken);
    size += taken;
  }
  std::string_view unsent(record.data(), size);
  write_encrypted(unsent);
  if (!unsent.empty()) {
    tls_->blocked = unsent;
    blocked_ = true;
    wait_for_room();
  }
  return size;
}

/// Takes the bytes off `unsent` that OpenSSL has sent. It sends one fragment at a time, and clients may ask for small ones.
/// If some are left, the socket has no room, and OpenSSL wants the same bytes again.
void Transport::write_encrypted(std::string_view& unsent) {
  SSL* const ssl = tls_->ssl.get();
  while (!unsent.empty() && !writing_ended_) {
    const access::TlsResult result =
        access::tls_call(ssl, [&] { return SSL_write(ssl, unsent.data(), static_cast<int>(unsent.size())); });
    if (result.error == SSL_ERROR_WANT_WRITE) return;
    if (result.error != SSL_ERROR_NONE) end_writing();
    wrote_ = true;
    unsent.remove_prefix(result.bytes);
  }
  unsent = {};
}

/// False: the socket still does not take all that waits.
bool Transport::send_blocked() {
  if (!blocked_ || shut_down_) return true;
  std::string& waiting = tls_->blocked;
  std::string_view unsent = waiting;
  write_encrypted(unsent);
  waiting.erase(0, waiting.size() - unsent.size());
  if (!waiting.empty()) {
    wait_for_room();
    return false;
  }
  waiting = std::string();  // frees its memory
  blocked_ = false;
  return true;
}

// ---- reading --------------------------------------------------------------------------------------------------------

void Transport::async_read_at_least(std::size_t, char* buf, std::size_t len,
                                    const websocketpp::transport::read_handler& handler) {
  if (shut_down_ || reading_stopped_) return;
  // websocketpp passes the same handler with each read of frames. One copy serves all.
  if (!read_handler_kept_) {
    read_handler_ = handler;
    read_handler_kept_ = frames_;
  }
  read_buffer_ = buf;
  read_buffer_bytes_ = len;
  read_wanted_ = true;
  start_read();
}

void Transport::start_read() {
  if (paused_ || read_pending_ || held_bytes_ > 0 || closed_) return;
  read_pending_ = true;
  if (!unread_.empty()) {
    const std::size_t size = unread_.copy(read_buffer_, read_buffer_bytes_);
    unread_.erase(0, size);
    if (unread_.empty()) unread_ = std::string();  // frees its memory
    asio::post(socket_->get_executor(), [this, keep = get_shared(), size] { on_read_done({}, size); });
    return;
  }
  // The rest of a record that was read already does not make the socket readable again. SSL_has_pending() would also count
  // a record whose end has not arrived: the loop would ask for it until it is there.
  socket_->await_input(get_shared(), tls_ && !shut_down_ && SSL_pending(tls_->ssl.get()) > 0);
}

void Transport::on_readable(const asio::error_code& error) {
  if (error) return on_read_done(error, 0);
  if (closed_) return on_read_done(asio::error::operation_aborted, 0);
  tls_ && !shut_down_ ? read_encrypted() : read_plain();
}

void Transport::read_plain() {
  const ssize_t got = socket_->read_now(read_buffer_, read_buffer_bytes_);
  if (got > 0) return on_read_done({}, static_cast<std::size_t>(got));
  if (got == 0) return on_read_done(asio::error::eof, 0);
  const int reason = errno;
  if (reason == EAGAIN) return socket_->await_input(get_shared());
  on_read_done({reason, asio::error::get_system_category()}, 0);
}

void Transport::on_read_done(const asio::error_code& error, std::size_t size) {
  read_pending_ = false;
  if (error) peer_gone_ = true;
  if (shut_down_) {
    drop_read(error, size);
    return;
  }
  if (error) return finish_read(translated(error), size);
  alive_ms_ = monotonic_ms();
  held_bytes_ = size;
  count_stall(alive_ms_);
  if (!paused_) on_received(alive_ms_);
}

void Transport::handle_received(MonotonicMs now_ms) {
  if (paused_ || shut_down_ || held_bytes_ == 0) return;
  const std::size_t size = std::exchange(held_bytes_, 0);
  count_stall(now_ms);
  finish_read({}, size);
}

void Transport::finish_read(error_code error, std::size_t size) {
  if (reading_stopped_ || !read_wanted_) return;
  const auto [accepted, rest_is_kept] = error ? Taken{size} : on_read(read_buffer_, size);
  const bool is_refused = accepted < size && !rest_is_kept;
  if (is_refused) reading_stopped_ = true;
  if (rest_is_kept) unread_.insert(0, read_buffer_ + accepted, size - accepted);
  if (shut_down_) return;
  read_wanted_ = false;
  if (read_handler_kept_) {
    read_handler_(error, accepted);
  } else {
    // The handshake's handlers own the connection. One that stayed in it would keep it alive for ever.
    const auto handler = std::exchange(read_handler_, nullptr);
    handler(error, accepted);
  }
  if (is_refused && !shut_down_) on_input_refused();
}

/// To be called after each change of `paused_` or `held_bytes_`.
void Transport::count_stall(MonotonicMs now_ms) {
  if (stalled_since_ms_ != 0) stalled_ms_ += now_ms - stalled_since_ms_;
  stalled_since_ms_ = paused_ || held_bytes_ > 0 ? now_ms : 0;
}

MonotonicMs Transport::take_stalled_ms() {
  if (stalled_since_ms_ != 0) count_stall(monotonic_ms());
  return std::exchange(stalled_ms_, 0);
}

bool Transport::input_is_complete() {
  if (input_complete_since_ms_ != 0 || closed_) return true;
  pollfd hangup{fd_, POLLRDHUP, 0};
  if (poll(&hangup, 1, 0) <= 0) return false;
  input_complete_since_ms_ = monotonic_ms();
  return true;
}

bool Transport::has_unread_input() const {
  if (closed_ || reading_stopped_) return false;
  if (held_bytes_ > 0 || !unread_.empty() || (tls_ && SSL_pending(tls_->ssl.get()) > 0)) return true;
  pollfd readable{fd_, POLLIN, 0};
  return poll(&readable, 1, 0) > 0;
}

void Transport::set_reading_paused(bool paused) {
  if (paused_ == paused) return;
  paused_ = paused;
  count_stall(monotonic_ms());
  if (paused || closed_ || shut_down_ || reading_stopped_) return;
  if (held_bytes_ > 0) {
    // Posted: the caller may be in the middle of a callback of this connection.
    asio::post(socket_->get_executor(), [this, keep = get_shared()] {
      if (!paused_ && held_bytes_ > 0) on_received(monotonic_ms());
    });
  } else if (read_wanted_) {
    start_read();
  }
}

// ---- writing --------------------------------------------------------------------------------------------------------

void Transport::end_writing() {
  if (std::exchange(writing_ended_, true) || closed_) return;
  peer_gone_ = true;
  if (input_complete_since_ms_ == 0) input_complete_since_ms_ = monotonic_ms();
  // The kernel keeps what it has received, answers later bytes with a reset, and wakes a write that waits for room.
  ::shutdown(fd_, SHUT_RDWR);
}

std::size_t Transport::send_now(const iovec* parts, std::size_t count) {
  if (!writing_ended_) {
    const std::size_t sent = tls_ ? send_encrypted(parts, count) : send_plain(parts, count);
    if (!writing_ended_) return sent;
  }
  std::size_t discarded = 0;
  for (std::size_t i = 0; i < count; ++i)
    discarded += parts[i].iov_len;
  return discarded;
}

std::size_t Transport::send_plain(const iovec* parts, std::size_t count) {
  for (;;) {
    ssize_t sent = 0;
    if (count == 1) {
      sent = ::send(fd_, parts->iov_base, parts->iov_len, MSG_NOSIGNAL | MSG_DONTWAIT);
    } else {
      msghdr message{};
      message.msg_iov = const_cast<iovec*>(parts);
      message.msg_iovlen = count;
      sent = ::sendmsg(fd_, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
    }
    if (sent >= 0) {
      wrote_ = true;
      return static_cast<std::size_t>(sent);
    }
    if (errno == EAGAIN || errno == EWOULDBLOCK) return 0;
    if (errno != EINTR) {
      end_writing();
      return 0;
    }
  }
}

void Transport::finish(SharedBytes frame, std::size_t at) {
  rest_ = std::move(frame);
  rest_at_ = at;
  wait_for_room();
}

void Transport::wait_for_room() {
  if (std::exchange(awaits_room_, true)) return;
  socket_->async_wait(asio::ip::tcp::socket::wait_write, [this, keep = get_shared()](const asio::error_code& error) {
    awaits_room_ = false;
    if (error) return cancel_write(error);
    alive_ms_ = monotonic_ms();
    continue_write();
  });
}

/// The socket is closing.
void Transport::cancel_write(error_code error) {
  rest_ = nullptr;
  blocked_ = false;
  if (buffers_ != nullptr) end_write(error);
}

/// False: not all is sent yet.
bool Transport::finish_rest() {
  if (shut_down_) {
    rest_ = nullptr;
    return true;
  }
  while (rest_at_ < rest_->size()) {
    const iovec part{const_cast<char*>(rest_->data()) + rest_at_, rest_->size() - rest_at_};
    const std::size_t sent = send_now(&part, 1);
    if (sent == 0) {
      wait_for_room();
      return false;
    }
    rest_at_ += sent;
  }
  rest_ = nullptr;
  return true;
}

void Transport::async_write(const char* buf, std::size_t len, websocketpp::transport::write_handler handler) {
  single_ = websocketpp::transport::buffer(buf, len);
  on_single_ = std::move(handler);
  buffers_ = &single_;
  buffers_count_ = 1;
  buffers_at_ = byte_at_ = 0;
  if (!rest_) continue_write();
}

void Transport::async_write(const std::vector<websocketpp::transport::buffer>& bufs,
                            const websocketpp::transport::write_handler& handler) {
  on_frames_ = &handler;
  buffers_ = bufs.data();
  buffers_count_ = bufs.size();
  buffers_at_ = byte_at_ = 0;
  if (!rest_) continue_write();
}

void Transport::continue_write() {
  if (!send_blocked()) return;
  if (rest_ != nullptr && !finish_rest()) return;
  if (buffers_ == nullptr) return on_written();
  std::array<iovec, kBuffersInOneWrite> parts;
  while (buffers_at_ < buffers_count_) {
    if (shut_down_) return end_write(make_error_code(websocketpp::transport::error::action_after_shutdown));
    std::size_t count = 0;
    for (std::size_t i = buffers_at_; i < buffers_count_ && count < parts.size(); ++i) {
      const std::size_t skip = i == buffers_at_ ? byte_at_ : 0;
      if (buffers_[i].len == skip) continue;
      parts[count++] = iovec{const_cast<char*>(buffers_[i].buf) + skip, buffers_[i].len - skip};
    }
    if (count == 0) break;
    const std::size_t sent = send_now(parts.data(), count);
    if (sent == 0) return wait_for_room();
    byte_at_ += sent;
    while (buffers_at_ < buffers_count_ && byte_at_ >= buffers_[buffers_at_].len)
      byte_at_ -= buffers_[buffers_at_++].len;
  }
  // A write has ended when the socket has all of it: the connection may close then.
  if (!blocked_) end_write({});
}

void Transport::end_write(error_code error) {
  buffers_ = nullptr;
  buffers_count_ = 0;
  if (on_single_) {
    const auto handler = std::exchange(on_single_, nullptr);
    handler(error);
  } else {
    (*on_frames_)(error);
  }
  on_written();
}

// ---- the end --------------------------------------------------------------------------------------------------------

void Transport::async_shutdown(const websocketpp::transport::shutdown_handler& handler) {
  const ptr keep = get_shared();
  shut_down_ = true;
  if (!read_handler_kept_) read_handler_ = nullptr;
  asio::error_code ignored;
  if (writing()) socket_->cancel(ignored);
  if (abrupt_ || peer_gone_ || !wrote_) {
    close_socket();
  } else {
    if (tls_ && !blocked_) SSL_shutdown(tls_->ssl.get());
    socket_->shutdown(asio::ip::tcp::socket::shutdown_send, ignored);
    alive_ms_ = linger_since_ms_ = monotonic_ms();
    paused_ = false;
    held_bytes_ = 0;
    start_read();
  }
  handler(error_code());
}

void Transport::drop_read(const asio::error_code& error, std::size_t size) {
  // Cancelling a write cancels the read as well. That is no sign that the peer has closed.
  if (closed_ || (error && error != asio::error::operation_aborted)) return close_socket();
  // The reader's buffer is too small for an upload. With MSG_TRUNC the kernel does not copy the bytes.
  std::array<char, kDroppedAtOnceBytes> unused;
  const ssize_t more = ::recv(fd_, unused.data(), unused.size(), MSG_TRUNC | MSG_DONTWAIT);
  linger_bytes_ += size + static_cast<std::size_t>(std::max<ssize_t>(more, 0));
  alive_ms_ = monotonic_ms();
  if (linger_bytes_ > kLingerBytes + upload_bytes_) return close_socket();
  start_read();
}

void Transport::linger_for_upload(std::size_t bytes) {
  // What is dropped is not decrypted, and the records of TLS make an upload longer.
  const std::size_t announced = std::min(bytes, kLingerUploadBytes);
  upload_bytes_ = announced + (tls_ ? announced / 8 : 0);
}

MonotonicMs Transport::linger_until_ms() const {
  if (linger_since_ms_ == 0) return 0;
  return std::min<MonotonicMs>(linger_since_ms_ + kLingerMs + linger_bytes_ / kLingerBytesPerMs,
                               alive_ms_ + kLingerSilenceMs);
}

void Transport::close_socket() {
  if (std::exchange(closed_, true)) return;
  // The handshake's thread uses the socket. It is closed with the end of the step.
  if (!tls_ || !tls_->in_step) finish_close();
}

void Transport::finish_close() {
  asio::error_code ignored;
  socket_->close(ignored);
  asio::post(socket_->get_executor(), [this, keep = get_shared()] {
    // The handler owns this connection.
    if (tls_) tls_->on_ready = nullptr;
    on_socket_closed();
  });
}

}  // namespace inkmesh::server
