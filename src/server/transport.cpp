#include "server/transport.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>

#include <openssl/err.h>
#include <openssl/sslerr.h>

#include <asio/error.hpp>
#include <asio/post.hpp>

#include "access/tls.h"
#include "server/http.h"
#include "server/limits.h"

namespace inkmesh::server {
namespace {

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

}  // namespace

Transport::Transport(net::TcpSocket&& socket)
    : socket_(std::move(socket)), alive_ms_(monotonic_ms()), fd_(socket_.native_handle()) {}

void Transport::await_bytes(std::size_t count, std::function<void()> then) {
  const int least = static_cast<int>(count);
  setsockopt(fd_, SOL_SOCKET, SO_RCVLOWAT, &least, sizeof least);
  socket_.async_wait(asio::socket_base::wait_read,
                     [this, keep = shared_from_this(), then = std::move(then)](const asio::error_code& error) {
                       if (error || shut_down_ || closed_) return;
                       const int any = 1;
                       setsockopt(fd_, SOL_SOCKET, SO_RCVLOWAT, &any, sizeof any);
                       then();
                     });
}

// ---- TLS ------------------------------------------------------------------------------------------------------------

void Transport::encrypt(SSL_CTX* context) {
  // OpenSSL calls read() and write(), which have no flag for this.
  socket_.native_non_blocking(true);
  tls_ = std::make_unique<Tls>();
  tls_->ssl.reset(SSL_new(context));
  SSL_set_fd(tls_->ssl.get(), fd_);
  SSL_set_accept_state(tls_->ssl.get());
  access::count_key_updates(tls_->ssl.get(), tls_->key_updates);
  on_handshake_step(SSL_ERROR_WANT_READ);
}

void Transport::continue_handshake() {
  tls_->in_step = true;
  run_handshake_step([this, keep = shared_from_this()]() mutable {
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
    const auto executor = socket_.get_executor();
    asio::post(executor, [this, kept = std::move(keep), error] {
      tls_->in_step = false;
      on_handshake_step(error);
    });
  });
}

void Transport::on_handshake_step(int result) {
  if (closed_) return finish_close();
  if (result == SSL_ERROR_NONE) {
    alive_ms_ = monotonic_ms();
    // Until now another thread has read the socket, which net::Socket does not allow.
    SSL_set0_rbio(tls_->ssl.get(), socket_.make_bio().release());
    return on_encrypted();
  }
  if (result != SSL_ERROR_WANT_READ && result != SSL_ERROR_WANT_WRITE) return on_input_ended();
  const auto room = result == SSL_ERROR_WANT_READ ? asio::socket_base::wait_read : asio::socket_base::wait_write;
  socket_.async_wait(room, [this, keep = shared_from_this()](const asio::error_code& error) {
    if (closed_ || shut_down_) return;
    error ? on_input_ended() : continue_handshake();
  });
}

void Transport::read_encrypted() {
  SSL* const ssl = tls_->ssl.get();
  std::string bytes(wanted_bytes_, '\0');
  const access::TlsResult result =
      access::tls_call(ssl, [&] { return SSL_read(ssl, bytes.data(), static_cast<int>(bytes.size())); });
  if (result.error == SSL_ERROR_NONE) {
    bytes.resize(result.bytes);
    return on_read(std::move(bytes));
  }
  if (tls_->key_updates >= kKeyUpdatesMax) return on_read_failed();
  if (result.error == SSL_ERROR_WANT_READ) return await_input();
  if (result.error != SSL_ERROR_WANT_WRITE) return on_read_failed();
  read_pending_ = true;
  socket_.async_wait(asio::socket_base::wait_write,
                     [this, keep = shared_from_this()](const asio::error_code& error) { on_readable(error); });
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
  if (!blocked_) return true;
  std::string& waiting = tls_->blocked;
  std::string_view unsent = waiting;
  write_encrypted(unsent);
  waiting.erase(0, waiting.size() - unsent.size());
  if (!waiting.empty()) {
    wait_for_room();
    return false;
  }
  waiting.shrink_to_fit();
  blocked_ = false;
  return true;
}

// ---- reading --------------------------------------------------------------------------------------------------------

void Transport::read(std::size_t bytes_max) {
  if (reading_stopped_) return;
  wanted_bytes_ = static_cast<std::uint32_t>(bytes_max);
  start_read();
}

void Transport::start_read() {
  if (wanted_bytes_ == 0 || paused_ || read_pending_ || reading_stopped_ || closed_) return;
  // The rest of a record that was read already does not make the socket readable again. SSL_has_pending() would also count
  // a record whose end has not arrived: the loop would ask for it until it is there.
  await_input(!input_.empty() || (tls_ && SSL_pending(tls_->ssl.get()) > 0));
}

void Transport::await_input(bool at_once) {
  read_pending_ = true;
  socket_.await_input(shared_from_this(), at_once);
}

void Transport::on_readable(const asio::error_code& error) {
  read_pending_ = false;
  if (closed_) return;
  // `error` is no sign then that the peer has closed: cancelling a write cancels the read as well.
  if (shut_down_) return drop_input();
  // handle_received() may have come first.
  if (reading_stopped_ || wanted_bytes_ == 0) return;
  if (error) return on_read_failed();
  if (!input_.empty()) return report_input();
  tls_ ? read_encrypted() : read_plain();
}

void Transport::read_plain() {
  std::string bytes(wanted_bytes_, '\0');
  const ssize_t got = socket_.read_now(bytes.data(), bytes.size());
  if (got <= 0) return got < 0 && errno == EAGAIN ? await_input() : on_read_failed();
  bytes.resize(static_cast<std::size_t>(got));
  on_read(std::move(bytes));
}

void Transport::on_read(std::string&& bytes) {
  input_ = std::move(bytes);
  report_input();
}

void Transport::on_read_failed() {
  peer_gone_ = true;
  on_input_ended();
}

void Transport::report_input() {
  alive_ms_ = monotonic_ms();
  count_stall(alive_ms_);
  if (!paused_) on_received(alive_ms_);
}

void Transport::handle_received(MonotonicMs now_ms) {
  if (paused_ || reading_stopped_ || !input_waits()) return;
  // Moving frees the buffer, which assigning an empty string would keep.
  std::string bytes = std::exchange(input_, {});
  const std::size_t size = std::min<std::size_t>(bytes.size(), std::exchange(wanted_bytes_, 0));
  if (size < bytes.size()) input_.assign(bytes, size);
  count_stall(now_ms);
  on_input(bytes.data(), size);
}

/// To be called after each change of `paused_` or input_waits().
void Transport::count_stall(MonotonicMs now_ms) {
  if (stalled_since_ms_ != 0) stalled_ms_ += now_ms - stalled_since_ms_;
  stalled_since_ms_ = paused_ || input_waits() ? now_ms : 0;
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

Transport::Peer Transport::peer_state() const {
  if (writing_ended_ || closed_) return Peer::gone;
  pollfd hangup{fd_, POLLRDHUP, 0};
  if (poll(&hangup, 1, 0) <= 0) return Peer::open;
  return (hangup.revents & (POLLERR | POLLHUP)) != 0 ? Peer::gone : Peer::half_closed;
}

bool Transport::has_unread_input() const {
  if (closed_ || reading_stopped_) return false;
  if (!input_.empty() || (tls_ && SSL_pending(tls_->ssl.get()) > 0)) return true;
  pollfd readable{fd_, POLLIN, 0};
  return poll(&readable, 1, 0) > 0;
}

void Transport::set_reading_paused(bool paused) {
  if (paused_ == paused) return;
  paused_ = paused;
  count_stall(monotonic_ms());
  start_read();
}

// ---- writing --------------------------------------------------------------------------------------------------------

void Transport::end_writing() {
  if (std::exchange(writing_ended_, true) || closed_) return;
  peer_gone_ = true;
  if (input_complete_since_ms_ == 0) input_complete_since_ms_ = monotonic_ms();
  // The kernel keeps what it has received, answers later bytes with a reset, and wakes a write that waits for room.
  ::shutdown(fd_, SHUT_RDWR);
}

void Transport::write(const SharedBytes& bytes) {
  const iovec part{const_cast<char*>(bytes->data()), bytes->size()};
  const std::size_t sent = send_now(&part, 1);
  if (sent < bytes->size()) finish(bytes, sent);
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

void Transport::finish(SharedBytes frames, std::size_t at) {
  rest_ = std::move(frames);
  rest_at_ = at;
  wait_for_room();
}

void Transport::wait_for_room() {
  if (std::exchange(awaits_room_, true)) return;
  socket_.async_wait(asio::socket_base::wait_write, [this, keep = shared_from_this()](const asio::error_code& error) {
    awaits_room_ = false;
    if (error || shut_down_) return;
    alive_ms_ = monotonic_ms();
    // A write has ended when the socket has all of it: the connection may close then.
    if (send_blocked() && finish_rest() && !blocked_) on_written();
  });
}

/// False: not all is sent yet.
bool Transport::finish_rest() {
  while (rest_ != nullptr && rest_at_ < rest_->size()) {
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

// ---- the end --------------------------------------------------------------------------------------------------------

void Transport::shut_down(bool at_once) {
  shut_down_ = reading_stopped_ = true;
  rest_ = nullptr;
  input_.clear();
  input_.shrink_to_fit();
  if (at_once || peer_gone_ || !wrote_ || closed_) return close_socket();
  asio::error_code ignored;
  if (awaits_room_) socket_.cancel(ignored);
  if (tls_ && !blocked_) SSL_shutdown(tls_->ssl.get());
  socket_.shutdown(asio::socket_base::shutdown_send, ignored);
  alive_ms_ = linger_since_ms_ = monotonic_ms();
  if (!read_pending_) await_input();
}

void Transport::drop_input() {
  // With MSG_TRUNC the kernel does not copy the bytes.
  std::array<char, kDroppedAtOnceBytes> unused;
  const ssize_t got = socket_.read_now(unused.data(), unused.size(), MSG_TRUNC);
  if (got < 0 && errno == EAGAIN) return await_input();
  if (got <= 0) return close_socket();
  linger_bytes_ += static_cast<std::uint32_t>(got);
  alive_ms_ = monotonic_ms();
  linger_bytes_ > kLingerBytes + upload_bytes_ ? close_socket() : await_input();
}

void Transport::linger_for_upload(std::size_t bytes) {
  // What is dropped is not decrypted, and the records of TLS make an upload longer.
  const std::size_t announced = std::min(bytes, kLingerUploadBytes);
  upload_bytes_ = static_cast<std::uint32_t>(announced + (tls_ ? announced / 8 : 0));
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
  socket_.close(ignored);
  asio::post(socket_.get_executor(), [this, keep = shared_from_this()] { on_socket_closed(); });
}

}  // namespace inkmesh::server
