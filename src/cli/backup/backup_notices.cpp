#include "cli/backup/backup_notices.h"

#include <stdexcept>
#include <string>

namespace inkmesh::cli {

std::vector<NodeId> tell_nodes(const CallCluster& call, const BackupAnswer& cluster,
                               const std::function<BackupNotice()>& notice, Console& console) {
  std::vector<NodeId> untold;
  try {
    for (const BackupAnswer::Node& listed : cluster.nodes) {
      if (!ask_node<BackupNoted>(call, listed.id, notice())) untold.push_back(listed.id);
    }
  } catch (const std::runtime_error& error) {
    console.warn(std::string("`inkmesh status` may not know of this run: ") + error.what());
  }
  return untold;
}

}  // namespace inkmesh::cli
