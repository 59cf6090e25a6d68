#include "model/disk_loss_entry.h"

#include <sstream>

#include "inkmesh/stroke.h"

namespace inkmesh::core {

std::string encode_loss(const DiskLoss& loss) {
  std::string text = std::to_string(loss.since_us) + (loss.is_resolved ? " 1" : " 0");
  for (const NodeId& node : loss.nodes)
    text += ' ' + node;
  return text;
}

DiskLoss decode_loss(const std::string& text) {
  DiskLoss loss;
  std::istringstream words(text);
  if (!(words >> loss.since_us >> loss.is_resolved) || loss.since_us > kNumberMax) return {};
  for (NodeId node; loss.nodes.size() < DiskLoss::kNodesMax && words >> node && valid_node_id(node);)
    loss.nodes.push_back(node);
  return loss;
}

}  // namespace inkmesh::core
