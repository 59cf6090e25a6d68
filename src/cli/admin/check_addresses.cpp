#include "cli/admin/check_addresses.h"

#include <set>
#include <string>
#include <vector>

#include "base/cluster_config.h"
#include "base/text.h"

namespace inkmesh::cli {
namespace {

/// The command ends each finding itself.
std::string without_full_stop(std::string text) {
  text.pop_back();
  return text;
}

void check_own_addresses(const NodeSettings& own, bool has_remote_peer, const node::HostAddresses& known,
                         FileFindings& findings) {
  const node::LoopbackListening loopback = node::loopback_listening(own, known);
  if (!loopback.for_clients.empty())
    findings.warnings.push_back(without_full_stop(node::unreachable_for_clients(own.id, loopback.for_clients)));
  if (loopback.for_peers.empty() || !has_remote_peer) return;
  const auto name_misleads = [&known](const ServiceAddress& service) {
    return service.listen.host == service.advertise.host && !is_loopback(service.listen) &&
           node::means_loopback(service.listen, known);
  };
  const bool is_mistake = name_misleads(own.mesh) || name_misleads(own.gossip);
  (is_mistake ? findings.mistakes : findings.warnings)
      .push_back(without_full_stop(node::unreachable_for_peers(own.id, loopback.for_peers)));
}

void check_other_addresses(const NodeSettings& other, const node::HostAddresses& known, FileFindings& findings) {
  std::string clause = node::loopback_clause("mesh", other.mesh.advertise, known);
  if (clause.empty()) clause = node::loopback_clause("gossip", other.gossip.advertise, known);
  if (clause.empty()) return;
  findings.warnings.push_back(other.id + " and nodes on other machines cannot reach each other, because " + clause +
                              " on this machine. Use an address of its network, or correct the name in /etc/hosts");
}

}  // namespace

node::HostAddresses resolve_names(const ClusterConfig& cluster, const NodeId& own) {
  if (own.empty()) return node::names_of_hosts_file();
  std::vector<Address> addresses;
  for (const NodeSettings& each : cluster.nodes) {
    addresses.insert(addresses.end(), {each.gossip.advertise, each.mesh.advertise});
    if (each.id == own) addresses.insert(addresses.end(), {each.client.listen, each.gossip.listen, each.mesh.listen});
  }
  return node::look_up_names(addresses);
}

FileFindings check_addresses(const ClusterConfig& cluster, const NodeId& own, const node::HostAddresses& known) {
  FileFindings findings;
  std::set<std::string> remote_machines;
  for (const NodeSettings& each : cluster.nodes) {
    if (!node::means_loopback(each.mesh.advertise, known)) remote_machines.insert(machine_of(each));
  }
  for (const NodeSettings& each : cluster.nodes) {
    const bool has_remote_peer = remote_machines.size() > remote_machines.count(machine_of(each));
    if (each.id == own) {
      check_own_addresses(each, has_remote_peer, known, findings);
    } else if (has_remote_peer) {
      check_other_addresses(each, known, findings);
    }
  }
  std::vector<std::string> unknown;
  for (const auto& [name, hosts] : known) {
    if (hosts.empty()) unknown.push_back(name);
  }
  if (!unknown.empty()) {
    findings.warnings.push_back("these host names do not resolve on this machine, so " + own +
                                " can neither listen nor connect there: " + joined(unknown));
  }
  return findings;
}

}  // namespace inkmesh::cli
