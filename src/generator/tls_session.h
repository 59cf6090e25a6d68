// The client's side of TLS on a non-blocking socket.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

struct ssl_st;      // OpenSSL's SSL
struct ssl_ctx_st;  // OpenSSL's SSL_CTX

namespace inkmesh::bench {

class TlsSession {
 public:
  enum class Handshake { done, wants_read, wants_write, failed };

  /// The server's certificate must be one that `context` accepts, and for `host`: a name or an IP address. The socket stays the
  /// caller's. Throws std::runtime_error.
  TlsSession(ssl_ctx_st* context, const std::string& host, int fd);

  Handshake shake_hands();
  /// Why shake_hands() has just failed. Empty: the connection has ended.
  std::string failure() const;

  /// As recv(), with `errno`. Reads one record at most.
  ssize_t read(char* bytes, std::size_t size);
  /// True if bytes have left the socket that read() has not returned. They may be an incomplete record.
  bool has_buffered() const;
  /// As send(), with `errno`. The next call must begin with the bytes that were not sent.
  ssize_t write(std::string_view bytes);

 private:
  std::unique_ptr<ssl_st, void (*)(ssl_st*)> ssl_;
};

}  // namespace inkmesh::bench
