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
  std::uint16_t admin_port = 0;  ///< 0: none
};

/// The rules for the server at `host`. `peers` reach all ports of its nodes, the cluster's trusted proxies the client ports, and its
/// Prometheus the admin ports.
std::string firewall_rules(const std::string& host, const std::vector<Server>& servers,
                           const std::vector<std::string>& peers, const ClusterConfig& cluster);

}  // namespace inkmesh::cli::setup
