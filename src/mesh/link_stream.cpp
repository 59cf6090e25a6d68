#include "mesh/link_stream.h"

#include <algorithm>
#include <cerrno>
#include <climits>
#include <new>
#include <utility>

namespace inkmesh::mesh {
namespace {

int size_for_openssl(std::size_t size) {
  return static_cast<int>(std::min<std::size_t>(size, INT_MAX));
}

}  // namespace

LinkStream::LinkStream(net::TcpSocket&& socket, std::shared_ptr<access::LinkTls> tls)
    : socket_(std::move(socket)), tls_(std::move(tls)) {}

void LinkStream::start_handshake(Side side, OnHandshake then) {
  ssl_.reset(SSL_new(tls_->context()));
  if (ssl_ == nullptr) throw std::bad_alloc();
  BIO* const bio = socket_.make_bio().release();
  SSL_set_bio(ssl_.get(), bio, bio);
  side == Side::client ? SSL_set_connect_state(ssl_.get()) : SSL_set_accept_state(ssl_.get());
  on_handshake_ = std::move(then);
  socket_.await_input(shared_from_this(), true);
}

void LinkStream::on_readable(const asio::error_code& error) {
  SSL* const ssl = ssl_.get();
  const int result = error || !socket_.is_open() ? SSL_ERROR_SYSCALL
                                                 : access::tls_call(ssl, [ssl] { return SSL_do_handshake(ssl); }).error;
  if (result == SSL_ERROR_WANT_READ) return socket_.await_input(shared_from_this());
  if (result == SSL_ERROR_WANT_WRITE) {
    return socket_.async_wait(asio::socket_base::wait_write,
                              [self = shared_from_this()](const asio::error_code& late) { self->on_readable(late); });
  }
  holds_input_ = SSL_has_pending(ssl) == 1;
  const Handshake outcome{result == SSL_ERROR_NONE, result == SSL_ERROR_SSL ? access::openssl_error() : std::string()};
  std::exchange(on_handshake_, nullptr)(outcome);
}

void LinkStream::await_input(std::shared_ptr<net::Socket::Reader> reader) {
  socket_.await_input(std::move(reader), holds_input_ || read_failed_);
}

std::optional<std::size_t> LinkStream::read(char* into, std::size_t size) {
  if (ssl_) return read_encrypted(into, size);
  const ssize_t got = socket_.read_now(into, size);
  if (got > 0) return static_cast<std::size_t>(got);
  return got < 0 && errno == EAGAIN ? std::optional<std::size_t>(0) : std::nullopt;
}

/// OpenSSL takes several records from the socket at once, and returns one at a time.
std::optional<std::size_t> LinkStream::read_encrypted(char* into, std::size_t size) {
  if (read_failed_) return std::nullopt;
  SSL* const ssl = ssl_.get();
  std::size_t got = 0;
  do {
    const access::TlsResult result =
        access::tls_call(ssl, [&] { return SSL_read(ssl, into + got, size_for_openssl(size - got)); });
    got += result.bytes;
    read_failed_ = result.error != SSL_ERROR_NONE && result.error != SSL_ERROR_WANT_READ;
    if (result.error == SSL_ERROR_SSL)
      refuses_our_key_ = ERR_GET_REASON(ERR_peek_error()) == SSL_R_SSLV3_ALERT_BAD_CERTIFICATE;
    // After a call without bytes, OpenSSL holds at most a record whose end has not arrived.
    holds_input_ = result.error == SSL_ERROR_NONE && SSL_has_pending(ssl) == 1;
  } while (holds_input_ && got < size);
  return got;
}

std::optional<std::size_t> LinkStream::write(std::string_view bytes) {
  if (ssl_) return write_encrypted(bytes);
  const ssize_t sent = socket_.write_now(bytes.data(), bytes.size());
  if (sent >= 0) return static_cast<std::size_t>(sent);
  return errno == EAGAIN ? std::optional<std::size_t>(0) : std::nullopt;
}

/// OpenSSL sends one record at a time.
std::optional<std::size_t> LinkStream::write_encrypted(std::string_view bytes) {
  SSL* const ssl = ssl_.get();
  std::size_t sent = 0;
  while (sent < bytes.size()) {
    const access::TlsResult result = access::tls_call(
        ssl, [&] { return SSL_write(ssl, bytes.data() + sent, size_for_openssl(bytes.size() - sent)); });
    if (result.error == SSL_ERROR_WANT_WRITE) break;
    if (result.error != SSL_ERROR_NONE) return std::nullopt;
    sent += result.bytes;
  }
  return sent;
}

}  // namespace inkmesh::mesh
