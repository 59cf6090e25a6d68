// The firewall rules that `inkmesh init` writes.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "inkmesh/config.h"

namespace inkmesh::cli::setup {

/// A node as the firewall and the balancer see it.
struct Server {
  NodeId node;
  std::string host;  ///< an IP address
  Address client;    ///< where the balancer connects
  std::set<std::uint16_t> ports;
};

/// The rules for the server at `host`. `peers` reach all ports of its nodes, and `balancers`, which may be networks, the client ports.
std::string firewall_rules(const std::string& host, const std::vector<Server>& servers,
                           const std::vector<std::string>& peers, const std::vector<std::string>& balancers);

}  // namespace inkmesh::cli::setup
