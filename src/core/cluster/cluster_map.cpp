#include "core/cluster/cluster_map.h"

#include <algorithm>
#include <utility>

#include "base/invariant.h"

namespace inkmesh::core {

ClusterMap::ClusterMap(const NodeList& list, const NodeId& self) : layout_(layout_of(list)) {
  require(numbers_.count(self) != 0, "the node's id is in the node list");
  self_ = numbers_.at(self);
  list_peers();
}

Layout ClusterMap::layout_of(const NodeList& list) {
  return Layout(list, [this](const NodeId& id) {
    const auto [known, is_new] = numbers_.try_emplace(id, static_cast<NodeIx>(ids_.size()));
    if (is_new) ids_.push_back(id);
    return known->second;
  });
}

void ClusterMap::list_peers() {
  peers_.clear();
  contacts_.clear();
  for (const auto& [id, node] : numbers_) {
    if (node != self_ && layout_.has(node)) peers_.push_back(node);
    if (is_contact(node)) contacts_.push_back(node);
  }
}

std::optional<NodeIx> ClusterMap::find(std::string_view id) const {
  const auto known = numbers_.find(id);
  if (known == numbers_.end() || (known->second != self_ && !is_contact(known->second))) return std::nullopt;
  return known->second;
}

std::vector<NodeIx> ClusterMap::likely_holders(std::uint64_t channel_hash) const {
  std::vector<NodeIx> holders = order(channel_hash);
  if (!small()) holders.resize(replicas() == 0 ? 0 : std::min(holders.size(), replicas() + kFirstStandIns));
  holders.erase(std::remove(holders.begin(), holders.end(), self_), holders.end());
  return holders;
}

bool ClusterMap::set_next(const NodeList& list) {
  Layout next = layout_of(list);
  if (has_left_ || next.hash() == (next_ ? next_->hash() : layout_.hash())) return false;
  is_moving_ = false;
  if (next.hash() == layout_.hash()) {
    next_.reset();
  } else {
    next_ = std::move(next);
  }
  list_peers();
  return true;
}

void ClusterMap::take_next() {
  require(next_ && next_->has(self_), "the node is on the list that it puts in force");
  layout_ = std::move(*next_);
  next_.reset();
  is_moving_ = false;
  list_peers();
}

void ClusterMap::leave() {
  has_left_ = true;
  is_moving_ = false;
  list_peers();
}

}  // namespace inkmesh::core
