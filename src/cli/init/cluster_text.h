// The cluster file that `inkmesh init` writes, and its edits of that file.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "inkmesh/config.h"

namespace inkmesh::cli::setup {

inline constexpr const char* kInstalledSecret = "/etc/inkmesh/token.secret";
/// Of new clusters. Older folders have 9090, which Prometheus uses too.
constexpr std::uint16_t kAdminPort = 11081;

/// A cluster file whose list of nodes is still empty.
std::string empty_cluster_file(const std::vector<std::string>& balancers);

/// Those of a server's first node. Each further node has the next ones.
struct NodePorts {
  std::uint16_t client = 8081;
  std::uint16_t gossip = 9081;
  std::uint16_t mesh = 10081;
  std::uint16_t admin = kAdminPort;
};

/// The lowest ones that are not `taken`. `admin`: the first port for that role.
NodePorts free_ports(const std::set<std::uint16_t>& taken, std::uint16_t admin);

/// An item of `nodes`, without indentation. A public IPv4 address is often one of NAT, so such a node listens as behind_nat() says.
std::string node_entry(const NodeId& node, const std::string& host, const std::string& url, const std::string& key,
                       const NodePorts& ports);

/// Appends to the block list `nodes`, and changes no other line. Nothing if the file has no such list.
std::optional<std::string> with_entry(const std::string& cluster_file, const std::string& entry);

/// The nodes at `host` still advertise it, but listen at all addresses of their machine. Changes only what node_entry() has written.
std::string behind_nat(const std::string& cluster_file, const std::string& host);

/// Adds an entry to `trusted_proxies`, if that is a list in brackets. Otherwise nothing.
std::optional<std::string> with_proxy(const std::string& cluster_file, const std::string& proxy);

}  // namespace inkmesh::cli::setup
