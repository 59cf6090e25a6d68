#include "node/first_list.h"

#include <algorithm>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/cluster_config.h"
#include "base/text.h"
#include "config/remembered_list.h"

namespace inkmesh::node {
namespace {

/// For a store of release 0.2.0, which knows only the ids of the nodes that it has met.
std::optional<ClusterConfig> before_additions(ClusterConfig file, const CoreSettings& settings) {
  const std::vector<NodeId> added = added_nodes(settings);
  if (added.empty()) return std::nullopt;
  for (const NodeId& id : added)
    file.nodes.erase(file.nodes.begin() + (find_node(file.nodes, id) - file.nodes.data()));
  return file;
}

std::optional<ClusterConfig> remembered_config(const ClusterConfig& file, const CoreSettings& settings) {
  const config::RememberedList remembered(file.storage, settings.self);
  if (!remembered.exists()) return before_additions(file, settings);
  std::optional<ClusterConfig> resumed = remembered.resume(file);
  // A node that is leaving is only on the remembered list.
  if (!resumed || find_node(file.nodes, settings.self) == nullptr) return resumed;
  const StorePast past = past_of(settings);
  const auto is_removed = [&file](const NodeSettings& node) { return find_node(file.nodes, node.id) == nullptr; };
  const bool removes = std::any_of(resumed->nodes.begin(), resumed->nodes.end(), is_removed);
  // The list of a backup may be long out of date. A copy at another address is meant to run without the others.
  if (past.is_unused || (past.is_copy && (!removes || remembered.has_moved(file)))) return std::nullopt;
  return resumed;
}

}  // namespace

std::optional<ClusterConfig> former_config(const ClusterConfig& file, const CoreSettings& settings) {
  std::optional<ClusterConfig> former = remembered_config(file, settings);
  if (former) {
    CoreSettings with_former = settings;
    static_cast<NodeList&>(with_former) = node_list(*former);
    // Otherwise the remembered list is out of date, because a later one could not be written.
    if (dropped_nodes(with_former).empty()) return former;
  }
  const std::vector<NodeId> dropped = dropped_nodes(settings);
  if (dropped.empty()) return std::nullopt;
  throw std::runtime_error(
      "the node list has changed since this node ran last, and the cluster file lacks " + joined(dropped) +
      ", which may have the only copies of strokes. The store does not have their addresses. "
      "Start once with the former "
      "cluster file, and then remove them as in 'Change the cluster' in docs/operating/operations.md");
}

}  // namespace inkmesh::node
