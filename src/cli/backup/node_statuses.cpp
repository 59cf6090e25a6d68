#include "cli/backup/node_statuses.h"

#include <stdexcept>
#include <utility>

namespace inkmesh::cli {

NodeStatuses ask_statuses(const std::string& url, const std::string& token) {
  const NodeUrl parsed = parse_url(url);
  NodeStatuses statuses;
  try {
    for (NodeAnswer& node : ask_all_nodes(parsed, token, ask_one_node(parsed, token))) {
      if (node.status) statuses.push_back(std::move(*node.status));
    }
  } catch (const std::runtime_error&) {
    return {};
  }
  return statuses;
}

}  // namespace inkmesh::cli
