// Addresses and listening sockets for the benchmark's own programs.
#pragma once

#include <netinet/in.h>

#include <string_view>

#include "generator/net.h"

namespace inkmesh::bench {

/// Parses "127.0.0.1:8081" or "ws://127.0.0.1:8081". Throws std::runtime_error for anything else.
sockaddr_in parse_address(std::string_view text);

/// Returns a listening socket. Throws std::runtime_error.
int listen_at(const sockaddr_in& address);

/// Returns the next connection of a listening socket, or -1 if there is none.
int accept_from(int listener);

/// Raises the limit of file descriptors to its maximum.
void raise_descriptor_limit();

}  // namespace inkmesh::bench
