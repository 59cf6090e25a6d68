#include "core/rebalance/lost_nodes.h"

#include <algorithm>
#include <sstream>
#include <string_view>
#include <utility>

#include "core/cluster/epoch_history.h"
#include "core/cluster/node_entries.h"
#include "inkmesh/effect.h"
#include "model/mix.h"

namespace inkmesh::core {
namespace {

constexpr std::string_view kLeft = "left ";
constexpr unsigned kSampledDrawings = 1000;

}  // namespace

LostNodes::LostNodes(Turn& turn, const ClusterMap& cluster, const Meta& meta)
    : turn_(turn), cluster_(cluster), unaccounted_(unaccounted(meta, cluster.layout().list()->nodes)) {
  for (const auto& [node, value] : node_entries(meta, kGivenUpEntry)) {
    Record& record = records_[node];
    record.node = node;
    std::istringstream(value) >> record.since_us >> record.drawings_percent >> record.is_replaced;
  }
  for (const auto& [node, value] : node_entries(meta, kLeft))
    left_.insert(node);
}

std::vector<NodeId> LostNodes::unaccounted(const Meta& meta, const std::vector<NodeId>& listed) {
  const auto left = node_entries(meta, kLeft);
  const auto given_up = node_entries(meta, kGivenUpEntry);
  std::vector<NodeId> nodes = EpochHistory::met_nodes(meta);
  const auto is_known = [&](const NodeId& node) {
    return left.count(node) + given_up.count(node) != 0 || std::count(listed.begin(), listed.end(), node) != 0;
  };
  nodes.erase(std::remove_if(nodes.begin(), nodes.end(), is_known), nodes.end());
  return nodes;
}

void LostNodes::account(bool are_lost) {
  for (const NodeId& node : std::exchange(unaccounted_, {})) {
    if (cluster_.find(node)) continue;
    are_lost ? add(node, 0) : note_left(node);
  }
}

void LostNodes::note_left(const NodeId& node) {
  if (left_.insert(node).second) turn_.emit(MetaEntry{std::string(kLeft) + node, "1"});
}

void LostNodes::give_up(const std::vector<NodeIx>& nodes) {
  if (std::all_of(nodes.begin(), nodes.end(), [this](NodeIx node) { return has(node); })) return;
  const unsigned percent = percent_without_home(nodes);
  for (const NodeIx node : nodes) {
    if (!has(node)) add(cluster_.id(node), percent);
  }
}

void LostNodes::add(const NodeId& node, unsigned percent) {
  store(records_[node] = Record{{node, turn_.now().wall_us, percent}});
  turn_.log(Severity::warning, node + " was given up: strokes that only lost nodes have stored are missing");
}

/// The value is `since_us drawings_percent is_replaced`.
void LostNodes::store(const Record& record) {
  turn_.emit(MetaEntry{std::string(kGivenUpEntry) + record.node, std::to_string(record.since_us) + ' ' +
                                                                     std::to_string(record.drawings_percent) +
                                                                     (record.is_replaced ? " 1" : " 0")});
}

void LostNodes::note_returned(NodeIx node, bool has_its_store) {
  const NodeId& id = cluster_.id(node);
  if (left_.erase(id) != 0) turn_.emit(MetaEntry{std::string(kLeft) + id, {}});
  if (!has(node)) return;
  if (has_its_store) {
    records_.erase(id);
    turn_.emit(MetaEntry{std::string(kGivenUpEntry) + id, {}});
  } else {
    records_.at(id).is_replaced = true;
    store(records_.at(id));
  }
}

bool LostNodes::has(NodeIx node) const {
  const auto record = records_.find(cluster_.id(node));
  return record != records_.end() && !record->second.is_replaced;
}

std::vector<NodeId> LostNodes::listed() const {
  std::vector<NodeId> ids;
  for (const auto& [id, record] : records_) {
    const auto node = cluster_.find(id);
    if (node && cluster_.layout().has(*node) && has(*node)) ids.push_back(id);
  }
  return ids;
}

std::vector<GivenUpNode> LostNodes::report() const {
  std::vector<GivenUpNode> all;
  all.reserve(records_.size());
  for (const auto& [id, record] : records_)
    all.push_back(record);
  return all;
}

unsigned LostNodes::percent_without_home(const std::vector<NodeIx>& nodes) const {
  const auto is_lost = [&](NodeIx node) { return has(node) || contains(nodes, node); };
  unsigned lost = 0;
  for (unsigned sample = 0; sample < kSampledDrawings; ++sample) {
    std::vector<NodeIx> homes = cluster_.order(mix(sample));
    homes.resize(std::max<std::size_t>(cluster_.replicas(), 1));
    if (std::all_of(homes.begin(), homes.end(), is_lost)) ++lost;
  }
  return (100 * lost + kSampledDrawings - 1) / kSampledDrawings;
}

}  // namespace inkmesh::core
