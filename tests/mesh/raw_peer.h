// A TCP connection by hand, to send what no well-behaved peer would.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <string_view>
#include <utility>

#include "inkmesh/config.h"
#include "support/patience.h"
#include "wire/mesh_codec.h"

namespace inkmesh::mesh {

/// A message as it stands on a link. See mesh/connection.h.
inline std::string on_link(char kind, const std::string& body) {
  std::string bytes;
  for (std::size_t i = 0, length = body.size() + 1; i < 4; ++i, length >>= 8U)
    bytes += static_cast<char>(length & 0xFFU);
  return bytes + kind + body;
}
inline std::string on_link(const Hello& hello) {
  return on_link(1, wire::encode(hello));
}
inline std::string on_link(const Frame& frame) {
  return on_link(2, wire::encode(frame));
}

class RawPeer {
 public:
  /// Connected to that port of 127.0.0.1.
  explicit RawPeer(const Address& to) : fd_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_port = htons(to.port);
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    connected_ = connect(fd_, reinterpret_cast<sockaddr*>(&at), sizeof at) == 0;
  }
  /// Of a connection that was accepted.
  explicit RawPeer(int fd) : fd_(fd), connected_(fd >= 0) {}
  RawPeer(RawPeer&& other) noexcept : fd_(std::exchange(other.fd_, -1)), connected_(other.connected_) {}
  RawPeer& operator=(RawPeer&&) = delete;
  ~RawPeer() {
    if (fd_ >= 0) close(fd_);
  }

  bool connected() const {
    return connected_;
  }
  bool say(std::string_view bytes) const {
    return send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(bytes.size());
  }
  /// Reads what there is; true once the other side has closed.
  bool closed() {
    char bytes[4096];
    ssize_t count = 0;
    while ((count = recv(fd_, bytes, sizeof bytes, MSG_DONTWAIT)) > 0)
      heard_.append(bytes, static_cast<std::size_t>(count));
    return count == 0 || (errno != EAGAIN && errno != EWOULDBLOCK);
  }
  /// All that closed() has read.
  const std::string& heard() const {
    return heard_;
  }

 private:
  int fd_;
  bool connected_ = false;
  std::string heard_;
};

/// A listening socket at an address of 127.0.0.1, whose calls wait for kPatience at most.
class RawListener {
 public:
  explicit RawListener(const Address& address, int receive_bytes = 0)
      : fd_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    const timeval patience{kPatience.count(), 0};
    setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    const int on = 1;
    setsockopt(fd_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    // Left alone, the kernel's buffers grow to many megabytes and hide the queue's bound.
    if (receive_bytes > 0) setsockopt(fd_, SOL_SOCKET, SO_RCVBUF, &receive_bytes, sizeof receive_bytes);
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_port = htons(address.port);
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    listening_ = bind(fd_, reinterpret_cast<sockaddr*>(&at), sizeof at) == 0 && listen(fd_, 8) == 0;
  }
  ~RawListener() {
    close(fd_);
  }
  RawListener(const RawListener&) = delete;
  RawListener& operator=(const RawListener&) = delete;

  bool listening() const {
    return listening_;
  }
  bool is_dialled() const {
    pollfd waiting{fd_, POLLIN, 0};
    return poll(&waiting, 1, 0) == 1;
  }
  RawPeer accept() const {
    return RawPeer(::accept(fd_, nullptr, nullptr));
  }

 private:
  int fd_;
  bool listening_ = false;
};

}  // namespace inkmesh::mesh
