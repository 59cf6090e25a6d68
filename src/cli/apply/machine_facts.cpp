#include "cli/apply/machine_facts.h"

#include <vector>

#include "access/encoding.h"
#include "base/cluster_config.h"
#include "base/ip_network.h"
#include "cli/init/text_lines.h"
#include "config/config_yaml.h"

namespace inkmesh::cli::setup {
namespace {

/// Empty if the text is no base64.
std::string decoded(const std::string& base64) {
  std::string text;
  return access::append_decoded(text, base64) ? text : std::string();
}

std::optional<ClusterConfig> cluster_in(const std::string& text) {
  try {
    return config::parse_cluster(text, "cluster.yaml");
  } catch (const config::ConfigError&) {
    return std::nullopt;  // the plan says that it cannot compare the settings
  }
}

}  // namespace

MachineFacts MachineFacts::parse(const std::string& output) {
  MachineFacts facts;
  const auto address = [](const std::string& text) {
    const std::optional<IpNetwork> network = parse_network(text);
    return network && network->bits == 128 ? format_network(*network) : std::string();
  };
  for (const std::string& line : split_lines(output)) {
    const std::vector<std::string> words = split_words(line);
    if (words.size() < 2) continue;
    if (words[0] == "machine") facts.id = words[1];
    if (words[0] == "address" && !address(words[1]).empty()) facts.addresses.insert(address(words[1]));
    if (words[0] == "source" && !address(words.back()).empty()) facts.sources[words[1]] = address(words.back());
    if (words[0] == "key") facts.keys.insert(words[1]);
    if (words[0] == "backups") facts.runs_backups = words[1] == "enabled";
    if (words[0] == "cluster") facts.cluster = cluster_in(decoded(words[1]));
    if (words[0] == "store") facts.stores.insert(decoded(words[1]));
    if (words[0] == "running") facts.running.insert(words[1]);
    if (words[0] == "replaced") facts.outdated.insert(words[1]);
    if (words[0] != "status") continue;
    if (const auto status = NodeStatus::parse(decoded(words[1]))) facts.statuses.emplace(status->id(), *status);
  }
  return facts;
}

std::set<std::string> MachineFacts::other_sources(const std::string& host, const std::set<std::string>& targets) const {
  std::set<std::string> found;
  // Behind NAT, the others never see the machine's own addresses.
  if (is_behind_nat(host)) return found;
  for (const auto& [target, source] : sources) {
    if (source != host && addresses.count(target) == 0 && targets.count(target) != 0) found.insert(source);
  }
  return found;
}

std::set<NodeId> peers_of(const MachineFacts& machine) {
  std::set<NodeId> peers;
  for (const auto& [node, status] : machine.statuses) {
    for (const JsonObject& peer : status.objects("peers"))
      peers.insert(peer.text("id"));
  }
  return peers;
}

std::string store_path(const ClusterConfig& cluster, const NodeId& node) {
  const StorageSettings& storage = cluster.storage;
  return path_of(storage.relative_path.empty() ? storage.path : storage.relative_path, node);
}

}  // namespace inkmesh::cli::setup
