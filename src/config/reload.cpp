#include "config/reload.h"

#include <map>
#include <sstream>

#include "base/cluster_config.h"
#include "config/config_yaml.h"

namespace inkmesh::node {
namespace {

/// The text of each key's value, as `storage.path`.
using Values = std::map<std::string, std::string>;
const std::string kKeysOfNodes = "keys of nodes";

Values values_of(const ClusterConfig& config) {
  Values values;
  std::istringstream text(config::to_yaml(config));
  std::string section;
  std::string key;
  for (std::string line; std::getline(text, line);) {
    const std::size_t indent = line.find_first_not_of(' ');
    const std::string word = line.substr(indent, line.find(':') - indent);
    if (indent == 0) key = section = word;
    if (indent == 2 && line[indent] != '-') key = section + "." + word;
    values[key] += line + "\n";
  }
  // Whether the file has one of these keys depends on the other one.
  values["limits.channels_per_connection"] = std::to_string(config.limits.channels_per_connection);
  values["limits.documents_per_connection"] = std::to_string(config.limits.documents_per_connection);
  return values;
}

/// A new key of a node is reported apart from a change of the list.
Values with_keys_apart(ClusterConfig config) {
  std::string keys;
  for (NodeSettings& node : config.nodes) {
    for (const std::string& key : node.keys)
      keys += node.id + " " + key + "\n";
    node.keys.clear();
  }
  Values values = values_of(config);
  values[kKeysOfNodes] = keys;
  return values;
}

}  // namespace

ConfigChanges compare(const ClusterConfig& running, const ClusterConfig& next, const NodeId& self) {
  Values before = with_keys_apart(running);
  Values wanted = with_keys_apart(next);
  Values taken = with_keys_apart(in_use(running, next, self));
  // Keys that only one of the files has.
  for (const auto& [key, value] : before)
    wanted.try_emplace(key);
  ConfigChanges changes;
  for (const auto& [key, value] : wanted) {
    if (taken[key] != before[key]) changes.applied.push_back(key);
    if (taken[key] != value) changes.needs_restart.push_back(key == kKeysOfNodes ? kEncryptionOfLinks : key);
  }
  return changes;
}

ClusterConfig in_use(const ClusterConfig& running, const ClusterConfig& next, const NodeId& self) {
  ClusterConfig config = next;
  // Links stay encrypted, or not, until the node ends. Without its key, a new node could have no link.
  if (is_encrypted(running) && !is_encrypted(next)) copy_node_list(running, config);
  const NodeSettings* const own = find_node(running.nodes, self);
  for (NodeSettings& node : config.nodes) {
    if (!is_encrypted(running)) node.keys.clear();
    if (node.id != self || own == nullptr) continue;
    node.client.listen = own->client.listen;
    node.gossip.listen = own->gossip.listen;
    node.mesh.listen = own->mesh.listen;
    node.admin = own->admin;
  }
  config.keep = running.keep;
  config.storage = running.storage;
  config.storage.rewrite_within_days = next.storage.rewrite_within_days;
  return config;
}

}  // namespace inkmesh::node
