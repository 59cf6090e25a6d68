#include "mesh/node_keys.h"

#include <algorithm>

namespace inkmesh::mesh {

NodeKeys::NodeKeys(const access::NodeKey* own, const std::vector<NodeSettings>& nodes) {
  if (own != nullptr) set_own(*own);
  set_nodes(nodes);
}

void NodeKeys::set_own(const access::NodeKey& own) {
  context_ = std::make_shared<access::LinkTls>(
      own, [this](const std::string& key) { return nodes_.count(key) + former_.count(key) != 0; });
}

void NodeKeys::set_nodes(const std::vector<NodeSettings>& nodes) {
  if (context_ == nullptr) return;
  nodes_.clear();
  for (const NodeSettings& node : nodes) {
    for (const std::string& key : node.keys)
      nodes_.emplace(key, node.id);
  }
}

bool NodeKeys::lists_all_of(const NodeSettings& node) const {
  return std::all_of(nodes_.begin(), nodes_.end(), [&node](const auto& entry) {
    return entry.second != node.id || std::find(node.keys.begin(), node.keys.end(), entry.first) != node.keys.end();
  });
}

bool NodeKeys::speaks_for(LinkStream& connection, const NodeId& node) const {
  if (!connection.is_encrypted()) return context_ == nullptr;
  const auto found = nodes_.find(connection.key());
  return found != nodes_.end() && found->second == node;
}

bool NodeKeys::has_former_key(LinkStream& connection, const NodeId& node) const {
  if (!connection.is_encrypted() || former_.empty()) return false;
  const auto found = former_.find(connection.key());
  return found != former_.end() && found->second == node && nodes_.count(found->first) == 0;
}

}  // namespace inkmesh::mesh
