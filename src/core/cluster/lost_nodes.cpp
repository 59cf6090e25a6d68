#include "core/cluster/lost_nodes.h"

#include <algorithm>
#include <utility>

#include "model/mix.h"

namespace inkmesh::core {
namespace {

constexpr unsigned kSampledDrawings = 1000;

}  // namespace

LostNodes::LostNodes(Turn& turn, const ClusterMap& cluster, const Membership& membership, DurableState& state)
    : turn_(turn),
      cluster_(cluster),
      membership_(membership),
      state_(state),
      unaccounted_(state->unaccounted(cluster.layout().list()->nodes)),
      was_complete_(state->complete_for != 0) {}

/// They have left if this store or a peer was complete without them. If only copied stores have found each other, they are lost.
void LostNodes::tick() {
  if (unaccounted_.empty()) return;
  const auto knows_better = [this](NodeIx peer) {
    return membership_.up(peer) && membership_.same_list(peer) && !membership_.needs_resync(peer);
  };
  const bool have_left = was_complete_ || std::any_of(cluster_.peers().begin(), cluster_.peers().end(), knows_better);
  if (!have_left && state_.needs_resync()) return;
  for (const NodeId& node : std::exchange(unaccounted_, {})) {
    if (cluster_.find(node)) continue;
    have_left ? note_left(node) : add(node, 0);
  }
}

void LostNodes::note_left(const NodeId& node) {
  state_.edit(node).has_left = true;
}

void LostNodes::give_up(const std::vector<NodeIx>& nodes) {
  if (std::all_of(nodes.begin(), nodes.end(), [this](NodeIx node) { return has(node); })) return;
  const unsigned percent = percent_without_home(nodes);
  for (const NodeIx node : nodes) {
    if (!has(node)) add(cluster_.id(node), percent);
  }
}

void LostNodes::add(const NodeId& node, unsigned percent) {
  state_.edit(node).given_up = KnownNode::GivenUp{turn_.now().wall_us, percent};
  state_.reset_feed();
  turn_.log(Severity::warning, node + " was given up: strokes that only lost nodes have stored are missing");
}

void LostNodes::note_returned(NodeIx node, bool has_its_store) {
  const NodeId& id = cluster_.id(node);
  if (state_->node(id).has_left) state_.edit(id).has_left = false;
  if (!has(node)) return;
  if (has_its_store) {
    state_.edit(id).given_up.reset();
  } else {
    state_.edit(id).given_up->is_replaced = true;
  }
}

bool LostNodes::has(NodeIx node) const {
  const std::optional<KnownNode::GivenUp>& given_up = state_->node(cluster_.id(node)).given_up;
  return given_up && !given_up->is_replaced;
}

std::vector<NodeId> LostNodes::listed() const {
  std::vector<NodeId> ids;
  for (const NodeIx peer : cluster_.peers()) {
    if (has(peer)) ids.push_back(cluster_.id(peer));
  }
  return ids;
}

std::vector<GivenUpNode> LostNodes::report() const {
  std::vector<GivenUpNode> all;
  for (const auto& [id, known] : state_->nodes) {
    if (known.given_up) all.push_back({id, known.given_up->since_us, known.given_up->drawings_percent});
  }
  return all;
}

std::map<std::string, NodeId> LostNodes::former_keys() const {
  std::map<std::string, NodeId> keys;
  for (const auto& [id, known] : state_->nodes) {
    if (!known.has_left || cluster_.find(id)) continue;
    for (const std::string& key : known.entry.keys)
      keys.emplace(key, id);
  }
  return keys;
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
