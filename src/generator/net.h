// Non-blocking TCP sockets.
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <cstring>
#include <string>

namespace inkmesh::bench {

/// The address of a socket, of any family.
struct Endpoint {
  /// `address`: such as a sockaddr_in.
  template <typename Address>
  static Endpoint of(const Address& address) {
    Endpoint endpoint;
    std::memcpy(&endpoint.address, &address, sizeof address);
    endpoint.size = sizeof address;
    return endpoint;
  }

  sockaddr_storage address{};
  socklen_t size = 0;
};

/// `ip`: a numeric address of IPv4 or IPv6. Throws std::runtime_error for anything else.
Endpoint endpoint_at(const std::string& ip, std::uint16_t port);

/// Returns a socket that is connecting or connected, or -1 if that fails at once.
/// `receive_buffer`: its size in bytes; 0 for the system's default.
/// `source`: for loopback, the number of the local address to connect from, because one address has ports for only
/// about 28,000 connections. 0 for the system's choice.
int connect_to(const Endpoint& endpoint, int receive_buffer = 0, std::uint32_t source = 0);

/// Disables Nagle's algorithm, which would delay small strokes.
void no_delay(int fd);

/// The result of a connect: 0 or an errno value.
int socket_error(int fd);

/// The kernel's smoothed estimate. It includes delayed acknowledgements of TCP, which take up to 40 ms. 0: unknown.
std::uint64_t round_trip_ns(int fd);

/// Closes a socket with a reset. Its unsent data is dropped, and its port is free at once, not after a minute.
void reset_socket(int fd);

}  // namespace inkmesh::bench
