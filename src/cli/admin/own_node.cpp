#include "cli/admin/own_node.h"

#include <algorithm>
#include <set>

#include "base/cluster_config.h"
#include "base/text.h"
#include "cli/common/usage_error.h"
#include "node/process/host_names.h"

namespace inkmesh::cli {
namespace {

/// Behind NAT only the address at which the node listens is one of its machine.
bool is_at(const NodeSettings& listed, const std::set<std::string>& interfaces, const node::HostAddresses& known) {
  const auto is_own = [&interfaces](const std::string& host) { return interfaces.count(host) != 0; };
  const auto names_own = [&](const std::string& host) {
    const auto found = known.find(host);
    return found == known.end() ? is_own(host) : std::any_of(found->second.begin(), found->second.end(), is_own);
  };
  return names_own(listed.mesh.advertise.host) || names_own(listed.mesh.listen.host);
}

}  // namespace

std::vector<NodeId> own_nodes(const ClusterConfig& cluster, const std::string& path) {
  std::vector<Address> addresses;
  for (const NodeSettings& listed : cluster.nodes)
    addresses.insert(addresses.end(), {listed.mesh.advertise, listed.mesh.listen});
  const node::HostAddresses known = node::look_up_names(addresses);
  const std::set<std::string> interfaces = node::interface_addresses();
  std::vector<NodeId> own;
  for (const NodeSettings& listed : cluster.nodes) {
    if (is_at(listed, interfaces, known) || node::means_loopback(listed.mesh.advertise, known))
      own.push_back(listed.id);
  }
  if (!own.empty()) return own;
  throw UsageError("no node of " + path + " has its mesh address on this machine" +
                   (interfaces.empty() ? "" : " (" + joined({interfaces.begin(), interfaces.end()}) + ")") +
                   ". Correct the address, or name the node with --node");
}

NodeId evident_node(const ClusterConfig& cluster) {
  const node::HostAddresses known = node::names_of_hosts_file();
  const std::set<std::string> interfaces = node::interface_addresses();
  std::vector<NodeId> own;
  for (const NodeSettings& listed : cluster.nodes) {
    if (is_at(listed, interfaces, known)) own.push_back(listed.id);
  }
  return own.size() == 1 ? own.front() : NodeId();
}

}  // namespace inkmesh::cli
