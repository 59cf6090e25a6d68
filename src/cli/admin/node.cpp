// inkmesh node: runs one node of a cluster.
#include "node/node.h"

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "base/cluster_config.h"
#include "base/text.h"
#include "cli/admin/own_node.h"
#include "cli/common/commands.h"
#include "cli/common/mounts.h"
#include "cli/common/usage_error.h"
#include "config/config_paths.h"
#include "config/config_yaml.h"
#include "wiring/wiring.h"

namespace inkmesh::cli {

void require_node(const ClusterConfig& cluster, const std::string& path, const NodeId& node) {
  std::vector<std::string> known;
  for (const NodeSettings& listed : cluster.nodes)
    known.push_back(listed.id);
  if (std::find(known.begin(), known.end(), node) != known.end()) return;
  throw UsageError("--node " + node + ": the nodes of " + path + " are " + joined(known));
}

int run_node(const NodeArguments& arguments) {
  const ClusterConfig cluster = config::load_cluster(arguments.config);
  const std::vector<NodeId> own =
      arguments.node.empty() ? own_nodes(cluster, arguments.config) : std::vector{arguments.node};
  if (own.size() > 1) throw UsageError("this machine has the addresses of " + joined(own) + ": choose one with --node");
  const NodeId& id = own.front();
  config::require_no_stray_store(arguments.config, cluster.storage, id);
  const std::string folder = path_of(cluster.storage.path, id);
  if (std::error_code unreadable; !std::filesystem::exists(folder + "/data.mdb", unreadable)) {
    require_mounted(folder);
    // A node that is leaving is only on the list in its store.
    require_node(cluster, arguments.config, id);
  }
  node::RunOptions options = arguments.options;
  options.reload = [path = arguments.config] { return config::load_cluster(path); };
  return node::run_node(cluster, id, options, wiring::whole_node());
}

}  // namespace inkmesh::cli
