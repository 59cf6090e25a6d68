// Non-blocking TCP sockets.
#pragma once

#include <netinet/in.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace inkmesh::bench {

/// Parses "127.0.0.1:8081" or "ws://127.0.0.1:8081". Throws std::runtime_error for anything else.
sockaddr_in parse_address(std::string_view text);

/// Returns a listening socket. Throws std::runtime_error.
int listen_at(const sockaddr_in& address);

/// Returns a socket that is connecting or connected, or -1 if that fails at once.
/// `receive_buffer`: its size in bytes; 0 for the system's default.
/// `source`: for loopback, the number of the local address to connect from, because one address has ports for only
/// about 28,000 connections. 0 for the system's choice.
int connect_to(const sockaddr_in& address, int receive_buffer = 0, std::uint32_t source = 0);

/// Returns the next connection of a listening socket, or -1 if there is none.
int accept_from(int listener);

/// The result of a connect: 0 or an errno value.
int socket_error(int fd);

/// Raises the limit of file descriptors to its maximum and returns it.
std::uint64_t raise_descriptor_limit();

}  // namespace inkmesh::bench
