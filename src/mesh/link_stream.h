// The stream of a link: TCP, with TLS where the nodes have keys.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "access/tls.h"
#include "net/socket.h"

namespace inkmesh::mesh {

class LinkStream final : public net::Socket::Reader, public std::enable_shared_from_this<LinkStream> {
 public:
  enum class Side { client, server };
  struct Handshake {
    bool succeeded = false;
    std::string refusal;  ///< why TLS has failed, for people. Empty: it has not, or the connection has ended
  };
  using OnHandshake = std::function<void(const Handshake&)>;

  /// `tls`: null for plain TCP.
  LinkStream(net::TcpSocket&& socket, std::shared_ptr<access::LinkTls> tls);
  LinkStream(const LinkStream&) = delete;
  LinkStream& operator=(const LinkStream&) = delete;

  net::TcpSocket& socket() {
    return socket_;
  }
  bool is_encrypted() const {
    return tls_ != nullptr;
  }
  /// The key that the other end has proved; empty without TLS, and before the handshake has ended.
  std::string key() const {
    return ssl_ ? access::proved_key(ssl_.get()) : std::string();
  }

  /// After a failed handshake: the other end has shown a key that is not listed.
  bool has_unknown_key() const {
    return ssl_ && SSL_get_verify_result(ssl_.get()) == X509_V_ERR_CERT_REJECTED;
  }
  /// After a failed read: the other end does not list our key. In TLS 1.3 a caller learns that only after its part of the handshake, so the
  /// refusal comes from the owner of key().
  bool refuses_our_key() const {
    return refuses_our_key_;
  }

  /// Only with TLS, and before all reads and writes. Calls `then` from the event loop. `then` must not own the stream.
  void start_handshake(Side side, OnHandshake then);

  /// Calls the reader once when read() may have something. `reader` must own the stream.
  void await_input(std::shared_ptr<net::Socket::Reader> reader);
  /// Returns the number of bytes, which may be 0. Nothing: the stream has ended or failed.
  std::optional<std::size_t> read(char* into, std::size_t size);
  /// Returns the number of bytes that the socket has taken. The next call must be with the rest, at the same address. Nothing: the
  /// stream has failed.
  std::optional<std::size_t> write(std::string_view bytes);

 private:
  /// Continues the handshake.
  void on_readable(const asio::error_code& error) override;
  std::optional<std::size_t> read_encrypted(char* into, std::size_t size);
  std::optional<std::size_t> write_encrypted(std::string_view bytes);

  net::Socket socket_;
  const std::shared_ptr<access::LinkTls> tls_;
  access::SslPtr ssl_;        ///< from the start of the handshake on
  bool holds_input_ = false;  ///< OpenSSL has bytes from the socket that read() has not asked for
  bool read_failed_ = false;
  bool refuses_our_key_ = false;
  OnHandshake on_handshake_;
};

}  // namespace inkmesh::mesh
