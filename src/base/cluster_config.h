// Functions for the settings of a cluster that several parts of a node need.
#pragma once

#include <algorithm>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "inkmesh/config.h"
#include "inkmesh/node_list.h"
#include "inkmesh/stroke.h"

namespace inkmesh {

/// `host:port`, with an IPv6 host in brackets.
inline std::string format_address(const Address& address) {
  const std::string port = ":" + std::to_string(address.port);
  return address.host.find(':') == std::string::npos ? address.host + port : "[" + address.host + "]" + port;
}

/// Where clients reach a node: `10.0.0.7:8081` or `https://draw.example.org/path`.
inline std::string client_address(const NodeSettings& node) {
  return node.client_url.empty() ? format_address(node.client.advertise) : node.client_url;
}

inline bool is_loopback(const Address& address) {
  return address.host == "localhost" || address.host == "::1" || address.host.rfind("127.", 0) == 0;
}

/// The name of the node's machine: by default the host at which the others reach its mesh address.
inline std::string machine_of(const NodeSettings& node) {
  if (!node.machine.empty()) return node.machine;
  return is_loopback(node.mesh.advertise) ? "localhost" : node.mesh.advertise.host;
}

/// Links between the nodes are. All nodes have keys, or none.
inline bool is_encrypted(const ClusterConfig& config) {
  return !config.nodes.empty() && !config.nodes.front().keys.empty();
}

inline NodeList node_list(const ClusterConfig& config) {
  NodeList list{{}, config.replicas, config.ack, config.ack_zones};
  for (const NodeSettings& node : config.nodes) {
    list.nodes.push_back(node.id);
    list.places[node.id] = {machine_of(node), node.zone};
  }
  return list;
}

/// For CoreSettings::addresses.
inline std::uint64_t addresses_hash(const ClusterConfig& config) {
  std::uint64_t hash = 0;
  for (const NodeSettings& node : config.nodes)
    hash += channel_hash(node.id + ' ' + format_address(node.mesh.advertise));
  return hash;
}

inline void copy_node_list(const ClusterConfig& from, ClusterConfig& to) {
  to.nodes = from.nodes;
  to.replicas = from.replicas;
  to.ack = from.ack;
  to.ack_zones = from.ack_zones;
}

/// Null: there is no such node.
inline const NodeSettings* find_node(const std::vector<NodeSettings>& nodes, const NodeId& id) {
  const auto found = std::find_if(nodes.begin(), nodes.end(), [&](const NodeSettings& node) { return node.id == id; });
  return found == nodes.end() ? nullptr : &*found;
}

/// Throws std::runtime_error if the cluster has no such node.
inline const NodeSettings& node_settings(const ClusterConfig& config, const NodeId& id) {
  const NodeSettings* const found = find_node(config.nodes, id);
  if (found == nullptr) throw std::runtime_error("node '" + id + "' is not in the cluster file");
  return *found;
}

/// A path of the cluster file, with the node's id in place of {node}.
inline std::string path_of(std::string path, const NodeId& node) {
  constexpr std::string_view placeholder = "{node}";
  for (std::size_t at = 0; (at = path.find(placeholder, at)) != std::string::npos; at += node.size())
    path.replace(at, placeholder.size(), node);
  return path;
}

}  // namespace inkmesh
