// `inkmesh dev --network`: the address at which other devices find the nodes, and the notice of who has access.
#pragma once

#include <string>
#include <vector>

#include "inkmesh/config.h"

namespace inkmesh::cli {

/// This machine's IPv4 addresses on connected local networks, without VPN tunnels. They are in the kernel's order, which has network
/// cards before the bridges of containers. Throws std::runtime_error.
std::vector<std::string> local_network_addresses();

/// The host that the nodes tell their clients: `wanted`, or the first of `addresses` if that is empty. Throws UsageError if other
/// devices cannot reach `wanted`, and std::runtime_error if there is no address.
std::string host_to_advertise(const std::string& wanted, const std::vector<std::string>& addresses);

/// For the terminal: who can do what from the network, and what to open on a phone. `own`: the address that a node advertises.
/// `addresses`: see local_network_addresses().
std::string network_notice(const Address& own, bool needs_tokens, const std::vector<std::string>& addresses);

}  // namespace inkmesh::cli
