#include "model/layout.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/invariant.h"
#include "base/text.h"
#include "inkmesh/stroke.h"
#include "model/mix.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kAckMax = 16;

/// Numbers names in the order in which they come.
std::uint16_t number_in(std::map<std::string, std::uint16_t>& numbers, const std::string& name) {
  return numbers.try_emplace(name, static_cast<std::uint16_t>(numbers.size())).first->second;
}

}  // namespace

Layout::Layout(const NodeList& list, const std::function<NodeIx(const NodeId&)>& index_of)
    : list_(std::make_shared<const NodeList>(list)),
      replicas_(std::min<std::size_t>(list.replicas, list.nodes.size())),
      ack_(list.ack),
      ack_zones_(list.ack_zones),
      hash_(mix(replicas_ * 1000 + ack_)),
      deletions_hash_(channel_hash(kDeletionsChannel)) {
  std::vector<NodeId> ids = list.nodes;
  std::sort(ids.begin(), ids.end());
  std::map<std::string, std::uint16_t> machines;
  std::map<std::string, std::uint16_t> zones;
  for (const NodeId& id : ids) {
    const NodeIx node = index_of(id);
    const NodePlace place = list.places.empty() ? NodePlace{id, {}} : list.places.at(id);
    spots_.resize(std::max<std::size_t>(spots_.size(), node + 1));
    spots_[node] = {true, static_cast<std::uint16_t>(nodes_.size()), number_in(machines, place.machine),
                    number_in(zones, place.zone), channel_hash(id)};
    nodes_.push_back(node);
    hash_ = mix(hash_ ^ spots_[node].hash);
  }
  machines_ = machines.size();
  zones_ = zones.size();
  require(ack_ >= 1 && ack_ <= std::min(nodes_.size(), kAckMax), "ack is between 1 and the cluster's size");
  require(ack_zones_ >= 1 && ack_zones_ <= std::min(zones_, ack_), "ack_zones is at most ack, and the number of zones");
  is_spread_ = zones_ > 1 || (machines_ > 1 && machines_ < nodes_.size());
  counts_machines_ = machines_ >= ack_;
  if (!is_spread_) return;
  hash_ = mix(hash_ ^ ack_zones_);
  for (const NodeIx node : nodes_)
    hash_ = mix(hash_ ^ (std::uint64_t{spots_[node].machine} << 16U | spots_[node].zone));
}

std::string Layout::quorum_text() const {
  return counted(ack_, is_spread_ && counts_machines_ ? "machine" : "node") +
         (ack_zones_ > 1 ? " in " + counted(ack_zones_, "zone") : "");
}

std::vector<NodeIx> Layout::first_of(std::uint64_t channel_hash, std::size_t count) const {
  std::vector<std::pair<std::uint64_t, NodeIx>> weights;
  weights.reserve(nodes_.size());
  for (const NodeIx node : nodes_)
    weights.emplace_back(mix(channel_hash ^ spots_[node].hash), node);
  const auto sorted_end = weights.begin() + static_cast<std::ptrdiff_t>(is_spread_ ? weights.size() : count);
  std::partial_sort(weights.begin(), sorted_end, weights.end(), [this](const auto& a, const auto& b) {
    return a.first != b.first ? a.first > b.first : spots_[a.second].rank < spots_[b.second].rank;
  });
  std::vector<NodeIx> order;
  order.reserve(static_cast<std::size_t>(sorted_end - weights.begin()));
  for (auto next = weights.begin(); next != sorted_end; ++next)
    order.push_back(next->second);
  if (is_spread_) spread_homes(order);
  order.resize(count);
  return order;
}

void Layout::spread_homes(std::vector<NodeIx>& order) const {
  std::vector<std::uint8_t> on_machine(machines_);
  std::vector<std::uint8_t> in_zone(zones_);
  const auto homes_near = [&](NodeIx node) {
    return std::pair(on_machine[spots_[node].machine], in_zone[spots_[node].zone]);
  };
  for (auto home = order.begin(); home != order.begin() + static_cast<std::ptrdiff_t>(replicas_); ++home) {
    const auto best =
        std::min_element(home, order.end(), [&](NodeIx a, NodeIx b) { return homes_near(a) < homes_near(b); });
    std::rotate(home, best, best + 1);
    ++on_machine[spots_[*home].machine];
    ++in_zone[spots_[*home].zone];
  }
}

// ---- quorums --------------------------------------------------------------------------------------------------------

bool Quorum::Distinct::add(std::uint16_t number, std::size_t needed) {
  const auto end = numbers.begin() + static_cast<std::ptrdiff_t>(size);
  if (size == needed || std::find(numbers.begin(), end, number) != end) return false;
  numbers.at(size++) = number;
  return true;
}

bool Quorum::add(NodeIx node) {
  bool adds = false;
  for (auto& [layout, machines, zones] : counts_) {
    if (layout == nullptr || !layout->has(node)) continue;
    const Layout::Spot& spot = layout->spots_[node];
    adds = machines.add(layout->counts_machines_ ? spot.machine : spot.rank, layout->ack_) || adds;
    adds = zones.add(spot.zone, layout->ack_zones_) || adds;
  }
  return adds;
}

bool Quorum::is_reached() const {
  return std::all_of(counts_.begin(), counts_.end(), [](const Count& count) {
    return count.layout == nullptr ||
           (count.machines.size == count.layout->ack_ && count.zones.size == count.layout->ack_zones_);
  });
}

}  // namespace inkmesh::core
