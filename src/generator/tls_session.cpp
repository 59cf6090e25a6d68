#include "generator/tls_session.h"

#include <algorithm>
#include <cerrno>
#include <stdexcept>

#include "access/openssl.h"

namespace inkmesh::bench {
namespace {

/// OpenSSL counts bytes in an int.
int call_bytes(std::size_t size) {
  return static_cast<int>(std::min(size, std::size_t{1} << 20U));
}

ssize_t as_system_call(const access::TlsResult& result) {
  if (result.error == SSL_ERROR_NONE) return static_cast<ssize_t>(result.bytes);
  if (result.error == SSL_ERROR_ZERO_RETURN) return 0;
  if (result.error == SSL_ERROR_WANT_READ || result.error == SSL_ERROR_WANT_WRITE) {
    errno = EAGAIN;
  } else {
    errno = result.error == SSL_ERROR_SYSCALL ? ECONNRESET : EPROTO;
  }
  return -1;
}

}  // namespace

TlsSession::TlsSession(ssl_ctx_st* context, const std::string& host, int fd) : ssl_(SSL_new(context), SSL_free) {
  const access::OwnErrors none_left;
  SSL* const ssl = ssl_.get();
  const auto expect_host = [&] {
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host.c_str()) == 1) return true;
    std::string name = host;
    return SSL_set1_host(ssl, name.c_str()) == 1 && SSL_set_tlsext_host_name(ssl, name.data()) == 1;
  };
  if (ssl == nullptr || SSL_set_fd(ssl, fd) != 1 || !expect_host())
    throw std::runtime_error("TLS cannot start: " + access::openssl_error());
  SSL_set_verify(ssl, SSL_VERIFY_PEER, nullptr);
  SSL_set_mode(ssl, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  // WebSocket frames show by themselves whether they are complete.
  SSL_set_options(ssl, SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_RENEGOTIATION);
  // One system call for a record, in place of one for its header and one for its content.
  SSL_set_read_ahead(ssl, 1);
}

TlsSession::Handshake TlsSession::shake_hands() {
  const int error = access::tls_call(ssl_.get(), [this] { return SSL_connect(ssl_.get()); }).error;
  if (error == SSL_ERROR_NONE) return Handshake::done;
  if (error == SSL_ERROR_WANT_READ) return Handshake::wants_read;
  return error == SSL_ERROR_WANT_WRITE ? Handshake::wants_write : Handshake::failed;
}

std::string TlsSession::failure() const {
  if (const long verdict = SSL_get_verify_result(ssl_.get()); verdict != X509_V_OK)
    return std::string("its certificate is not accepted: ") + X509_verify_cert_error_string(verdict);
  return ERR_peek_error() == 0 ? "" : access::openssl_error();
}

ssize_t TlsSession::read(char* bytes, std::size_t size) {
  return as_system_call(access::tls_call(ssl_.get(), [&] { return SSL_read(ssl_.get(), bytes, call_bytes(size)); }));
}

bool TlsSession::has_buffered() const {
  return SSL_has_pending(ssl_.get()) == 1;
}

ssize_t TlsSession::write(std::string_view bytes) {
  const auto send = [&] { return SSL_write(ssl_.get(), bytes.data(), call_bytes(bytes.size())); };
  const ssize_t count = as_system_call(access::tls_call(ssl_.get(), send));
  if (count != 0) return count;
  errno = EPIPE;
  return -1;
}

}  // namespace inkmesh::bench
