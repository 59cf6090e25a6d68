// inkmesh check: validates a cluster file and explains what it means.
#include <algorithm>
#include <iostream>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/cluster_config.h"
#include "base/text.h"
#include "cli/admin/check_addresses.h"
#include "cli/admin/check_files.h"
#include "cli/admin/own_node.h"
#include "cli/common/commands.h"
#include "cli/common/terminal.h"
#include "config/config_paths.h"
#include "config/config_values.h"
#include "config/config_yaml.h"

namespace inkmesh::cli {
namespace {

std::string place(const ServiceAddress& service, const std::string& url = {}) {
  const std::string listen = format_address(service.listen);
  const std::string advertise = url.empty() ? format_address(service.advertise) : url;
  return listen == advertise ? listen : advertise + " (listens at " + listen + ")";
}

/// Explains which failures an acknowledged stroke survives.
std::string explain_places(const ClusterConfig& cluster) {
  std::set<std::string> machines;
  std::map<std::string, std::set<std::string>> zones;  // with their machines
  for (const NodeSettings& node : cluster.nodes) {
    machines.insert(machine_of(node));
    zones[node.zone].insert(machine_of(node));
  }
  std::string text = "The nodes run on " + counted(machines.size(), "machine");
  if (zones.size() > 1) text += " in " + counted(zones.size(), "zone");
  if (machines.size() < cluster.ack) return text + ", fewer than ack: all of these disks may be on one machine.\n";
  text += cluster.ack > 1 ? ". The disks of an acknowledgement are on different machines" : "";
  if (cluster.ack_zones > 1)
    return text + ", and they are in " + counted(cluster.ack_zones, "zone") + " (ack_zones).\n";
  if (zones.size() == 1) return text + ".\n";
  const std::size_t needed = cluster.ack * zones.size();
  const auto has_enough = [&cluster](const auto& zone) { return zone.second.size() >= cluster.ack; };
  const bool has_homes = cluster.replicas == 0 || cluster.replicas >= needed || cluster.ack == 1;
  if (has_homes && std::all_of(zones.begin(), zones.end(), has_enough))
    return text + ". Other zones get the stroke a moment later (ack_zones: 1).\n";
  return text +
         ". They may be in one zone (ack_zones: 1).\nSome acknowledgements wait for another zone. None does with " +
         counted(cluster.ack, "machine") + " in each zone and replicas: " + std::to_string(needed) + ".\n";
}

/// Explains the file's effect on strangers.
std::string explain_access(const ClusterConfig& cluster) {
  std::string text;
  if (!cluster.auth) {
    text += cluster.open_to_all ? "EVERYBODY who reaches a client port can read and write all drawings (auth: none).\n"
                                : "Everybody on this machine can read and write all drawings (no auth). Proxies and "
                                  "other sites are refused.\n";
  } else {
    text += "Clients need a token that one of " + counted(cluster.auth->keys.size(), "key") + " has signed.\n";
    std::vector<std::string> rights;
    for (const auto& [pattern, right] : cluster.auth->anonymous.patterns())
      rights.push_back(std::string(name_of(right)) + " " + pattern);
    text += rights.empty() ? "Without a token they may do nothing.\n"
                           : "Without a token they may " + joined(rights) + ".\n";
  }
  text += cluster.tls ? "Clients connect with TLS (https and wss).\n"
                      : "Clients connect without TLS. On the open internet a load balancer must add it.\n";
  if (is_encrypted(cluster)) {
    text += "Links between nodes are encrypted, and each node must prove its key.\n";
  } else {
    text += cluster.insecure
                ? "Links between nodes are NOT encrypted: EVERYBODY who reaches the gossip and mesh ports can "
                  "read and write all drawings (insecure: true).\n"
                : "Links between nodes stay on this machine, without keys.\n";
  }
  for (const WebhookSettings& hook : cluster.webhooks) {
    text += "Each node sends the names of changed drawings to " + format_address(hook.address) +
            (hook.tls ? "" : " without TLS") + " (webhook " + hook.id + ").\n";
  }
  return text;
}

/// What a node that was found by its address lacks is only a warning: the file is correct, and this may not be the node's user.
FileFindings check_files_of_found(const ClusterConfig& cluster, const NodeId& found) {
  FileFindings findings = check_files(cluster, {});
  if (!findings.mistakes.empty()) return findings;
  findings = check_files(cluster, found);
  for (const std::string& text : findings.mistakes)
    findings.warnings.push_back(std::string(found).append(" would not start as this user: ").append(text));
  findings.mistakes.clear();
  return findings;
}

}  // namespace

int run_check(const CheckArguments& arguments) {
  const ClusterConfig cluster = config::load_cluster(arguments.path);
  if (arguments.print_id) {
    for (const NodeId& id : own_nodes(cluster, arguments.path))
      std::cout << id << '\n';
    return kOk;
  }
  const NodeId evident = arguments.node.empty() ? evident_node(cluster) : NodeId();
  const bool leaves = arguments.may_leave && find_node(cluster.nodes, arguments.node) == nullptr;
  const NodeId own = leaves ? NodeId() : arguments.node;
  if (!own.empty()) {
    require_node(cluster, arguments.path, own);
    config::require_no_stray_store(arguments.path, cluster.storage, own);
  }
  const node::HostAddresses hosts = resolve_names(cluster, own);
  bool has_mistakes = false;
  const FileFindings files = evident.empty() ? check_files(cluster, own) : check_files_of_found(cluster, evident);
  for (const FileFindings& found : {files, check_addresses(cluster, own, hosts)}) {
    for (const std::string& text : found.mistakes)
      std::cerr << arguments.path << ": " << text << '\n';
    for (const std::string& text : found.warnings)
      std::cerr << "Warning: " << text << ".\n";
    has_mistakes = has_mistakes || !found.mistakes.empty();
  }
  if (has_mistakes) return kUsage;
  if (arguments.quiet) return kOk;
  Table table({{"NODE"}, {"CLIENT"}, {"GOSSIP"}, {"MESH"}});
  for (const NodeSettings& node : cluster.nodes)
    table.add({node.id, place(node.client, node.client_url), place(node.gossip), place(node.mesh)});
  const auto homes = std::min<std::size_t>(cluster.replicas, cluster.nodes.size());
  const StorageSettings& storage = cluster.storage;
  std::cout << arguments.path << " is correct." << (evident.empty() ? "" : " This is the server of " + evident + ".")
            << "\n\n"
            << table.text() << "\nEach channel is stored by " << counted(homes, "node")
            << " (replicas), and by every node whose clients draw in it or have it open.\n"
            << "A stroke is acknowledged when it is on " << counted(cluster.ack, "disk") << " (ack).\n"
            << explain_places(cluster);
  if (storage.durability == Durability::sync) {
    std::cout << "A stroke is on the first disk before any client sees it (durability: sync).\n";
  } else {
    std::cout << "Others see a stroke at once. It is on the first disk within " << storage.commit_interval_ms
              << " ms (durability: async).\n";
  }
  std::cout << "Each node stores its data in " << storage.path << ", at most " << format_size(storage.map_size_bytes)
            << ".\n\n"
            << explain_access(cluster);
  return kOk;
}

}  // namespace inkmesh::cli
