// Free TCP ports of 127.0.0.1 for tests.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <stdexcept>

namespace inkmesh {

/// A socket that holds a free port of 127.0.0.1 for as long as it is open, without listening.
class HeldPort {
 public:
  /// Throws std::runtime_error when no port is free.
  HeldPort() : fd_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    // Below the range from which the kernel takes the ports of outgoing connections, and another part for each process:
    // tests run side by side.
    constexpr std::uint16_t first = 10'000;
    constexpr std::uint16_t ports = 20'000;
    static unsigned next = static_cast<unsigned>(getpid()) * 50;
    for (unsigned tries = 0; tries < ports; ++tries) {
      port_ = static_cast<std::uint16_t>(first + next++ % ports);
      sockaddr_in address{};
      address.sin_family = AF_INET;
      address.sin_port = htons(port_);
      address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
      if (reserve(address) && bind(fd_, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0) return;
    }
    close(fd_);
    throw std::runtime_error("no free port");
  }
  ~HeldPort() {
    close(fd_);
  }
  HeldPort(const HeldPort&) = delete;
  HeldPort& operator=(const HeldPort&) = delete;

  std::uint16_t port() const {
    return port_;
  }

 private:
  /// Takes the UDP port of the same number until the process ends. That tells other tests, also those in JavaScript, that the TCP
  /// port is taken while nobody listens on it.
  static bool reserve(const sockaddr_in& address) {
    const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return true;
    close(fd);
    return false;
  }

  int fd_;
  std::uint16_t port_ = 0;
};

/// A port on which nobody listens. No other test gets it while this process runs.
inline std::uint16_t free_port() {
  return HeldPort().port();
}

}  // namespace inkmesh
