// The texts that `inkmesh init` writes: the cluster file, the firewall rules and the balancer's file.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/config.h"

namespace inkmesh::cli::setup {

inline constexpr const char* kInstalledSecret = "/etc/inkmesh/token.secret";

/// A node as the firewall and the balancer see it.
struct Server {
  NodeId node;
  std::string host;  ///< an IP address
  Address client;    ///< where the balancer connects
  std::set<std::uint16_t> ports;
};

std::string replace_all(std::string text, std::string_view from, std::string_view to);

/// A cluster file whose list of nodes is still empty.
std::string empty_cluster_file(const std::vector<std::string>& balancers);

/// An item of `nodes`, without indentation.
std::string node_entry(const NodeId& node, const std::string& host, const std::string& url, const std::string& key);

/// Appends to the block list `nodes`, and changes no other line. Nothing if the file has no such list.
std::optional<std::string> with_entry(const std::string& cluster_file, const std::string& entry);

/// The rules for the server at `host`. `peers` reach all ports of its nodes, and `balancers`, which may be networks, the client ports.
std::string firewall_rules(const std::string& host, const std::vector<Server>& servers,
                           const std::vector<std::string>& peers, const std::vector<std::string>& balancers);

/// deploy/haproxy.cfg for this public name.
std::string new_balancer_file(const std::string& name);

/// Makes the backends of deploy/haproxy.cfg list these servers. A line that is already right keeps its options. Nothing if the
/// file has no `server` line in `backend nodes`.
std::optional<std::string> with_servers(const std::string& balancer_file, const std::vector<Server>& servers);

}  // namespace inkmesh::cli::setup
