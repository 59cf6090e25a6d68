#include "core/cluster/removal_notices.h"

#include <string_view>

#include "core/cluster/node_entries.h"
#include "inkmesh/effect.h"

namespace inkmesh::core {
namespace {

constexpr std::string_view kRemovedBy = "removed by ";

}  // namespace

RemovalNotices::RemovalNotices(Turn& turn, const std::map<std::string, std::string>& meta) : turn_(turn) {
  for (const auto& [node, value] : node_entries(meta, kRemovedBy))
    senders_.insert(node);
}

bool RemovalNotices::are_in(const std::map<std::string, std::string>& meta) {
  return !node_entries(meta, kRemovedBy).empty();
}

void RemovalNotices::add(const NodeId& peer) {
  if (senders_.insert(peer).second) turn_.emit(MetaEntry{std::string(kRemovedBy) + peer, "1"});
}

void RemovalNotices::remove(const NodeId& peer) {
  if (senders_.erase(peer) != 0) turn_.emit(MetaEntry{std::string(kRemovedBy) + peer, {}});
}

void RemovalNotices::keep_listed(const ClusterMap& cluster) {
  for (const NodeId& sender : std::set<NodeId>(senders_)) {
    const auto node = cluster.find(sender);
    if (!node || !cluster.layout().has(*node)) remove(sender);
  }
}

}  // namespace inkmesh::core
