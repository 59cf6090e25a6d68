#include "inkmesh/node_state.h"

#include <algorithm>

#include "model/layout.h"

namespace inkmesh {

const KnownNode& NodeState::node(const NodeId& id) const {
  static const KnownNode unknown;
  const auto found = nodes.find(id);
  return found == nodes.end() ? unknown : found->second;
}

bool NodeState::has_met_nobody() const {
  return std::all_of(nodes.begin(), nodes.end(), [](const auto& known) { return known.second.epoch.empty(); });
}

std::vector<NodeId> NodeState::removed_by() const {
  std::vector<NodeId> ids;
  for (const auto& [id, known] : nodes) {
    if (known.has_removed_us) ids.push_back(id);
  }
  return ids;
}

std::vector<NodeId> NodeState::unaccounted(const std::vector<NodeId>& listed) const {
  std::vector<NodeId> ids;
  for (const auto& [id, known] : nodes) {
    const bool is_listed = std::find(listed.begin(), listed.end(), id) != listed.end();
    if (!known.epoch.empty() && !is_listed && !known.has_left && !known.given_up) ids.push_back(id);
  }
  return ids;
}

std::uint64_t hash_of(const NodeList& list) {
  core::NodeIx next = 0;
  return core::Layout(list, [&next](const NodeId&) { return next++; }).hash();
}

}  // namespace inkmesh
