#include "ack_watch.h"

#include <algorithm>
#include <utility>

#include "inkmesh/core_status.h"
#include "places.h"
#include "sim_node.h"

namespace inkmesh::sim {

void AckWatch::on_publish(NodeIndex node, const Publish& publish) {
  if (options_.ack_us == 0) return;
  const Key key{node, nodes_[node]->starts(), publish.conn, publish.id};
  requests_[key] = Request{agenda_.now(), publish.channel, publish.client, publish.op, publish.retry, false, false};
  requests_[key].lacks_member = lacks_member(node);
  requests_[key].list = nodes_[node]->in_force();
  agenda_.after(options_.ack_us / 2, [this, key] { check_halfway(key); });
  agenda_.after(options_.ack_us, [this, key] { check(key); });
}

void AckWatch::on_answer(NodeIndex node, ConnId conn, RequestId id) {
  const auto found = requests_.find({node, nodes_[node]->starts(), conn, id});
  if (found != requests_.end()) found->second.answered = true;
}

void AckWatch::on_subscribed(NodeIndex node, const Channel& channel) const {
  const auto record = checker_.channels().find(channel);
  const SimUs started = nodes_[node]->started_at();
  const bool was_deleted =
      record != checker_.channels().end() && record->second.deleted && *record->second.deleted < started;
  // A node that is slow to learn the deletions starts without them in the end.
  if (!was_deleted || agenda_.now() > started + 3_s || helpers(node, started).size() + 1 < nodes_.size()) return;
  checker_.violation(channel, nodes_[node]->id() + " opens a channel that was deleted before it started");
}

std::vector<NodeIndex> AckWatch::helpers(NodeIndex node, SimUs since) const {
  std::vector<NodeIndex> helpers;
  for (NodeIndex other = 0; other < nodes_.size(); ++other) {
    if (other == node || !nodes_[other]->healthy_since(since) || !nodes_[node]->same_list(*nodes_[other])) continue;
    if (network_.whole_since(node, other, since) && network_.whole_since(other, node, since)) helpers.push_back(other);
  }
  return helpers;
}

bool AckWatch::lacks_member(NodeIndex node) const {
  const auto is_new = [this](NodeIndex one) { return nodes_[one]->core().hello().profile.may_lack_strokes; };
  if (!is_new(node)) return false;
  const std::vector<NodeIndex> reached = helpers(node, agenda_.now() - std::min(agenda_.now(), options_.ack_calm_us));
  return reached.size() + 1 < nodes_[node]->in_force().nodes.size() &&
         std::all_of(reached.begin(), reached.end(), is_new);
}

bool AckWatch::only_elsewhere(const Request& request, NodeIndex node, std::vector<NodeIndex> helpers) const {
  helpers.push_back(node);
  bool stands = false;
  for (const auto& [origin, strokes] : checker_.channels().at(request.channel).strokes) {
    for (const StrokePtr& stroke : strokes) {
      if (!stroke || stroke->client != request.client || stroke->op != request.op) continue;
      stands = true;
      for (const NodeIndex reached : helpers) {
        if (nodes_[reached]->store().head(request.channel, origin) >= stroke->seq) return false;
      }
    }
  }
  return stands;
}

void AckWatch::check_halfway(const Key& key) {
  const auto found = requests_.find(key);
  if (found == requests_.end() || found->second.answered || found->second.at < options_.ack_calm_us) return;
  Request& request = found->second;
  const NodeIndex node = std::get<0>(key);
  const SimUs since = request.at - options_.ack_calm_us;
  const std::vector<NodeIndex> reached = helpers(node, since);
  request.out_of_reach = request.retry && only_elsewhere(request, node, reached);
  request.lacks_pull = std::any_of(reached.begin(), reached.end(), [&](NodeIndex helper) {
    return nodes_[helper]->core().status().pulls_in_flight >= options_.limits.pulls &&
           helpers(helper, since).size() + 1 < nodes_.size();
  });
}

void AckWatch::check(const Key& key) {
  const auto found = requests_.find(key);
  const auto [node, starts, conn, id] = key;
  if (found == requests_.end()) return;
  const Request request = std::move(found->second);
  requests_.erase(found);
  if (request.at < options_.ack_calm_us) return;
  const SimUs since = request.at - options_.ack_calm_us;
  if (nodes_[node]->starts() != starts || !nodes_[node]->healthy_since(since)) return;
  const std::vector<NodeIndex> helpers = this->helpers(node, since);
  std::vector<NodeId> reached{nodes_[node]->id()};
  for (const NodeIndex helper : helpers)
    reached.push_back(nodes_[helper]->id());
  if (!is_quorum(nodes_[node]->in_force(), reached) || !is_quorum(nodes_[node]->given(), reached)) return;
  if (request.lacks_member || !is_quorum(request.list, reached)) return;
  ++due_;
  if (request.answered || request.lacks_pull || checker_.channels().at(request.channel).delete_asked) return;
  if (request.retry && (request.out_of_reach || only_elsewhere(request, node, helpers))) return;
  std::string text = nodes_[node]->id() + " has not answered " + request.client + "/" + std::to_string(request.op) +
                     (request.retry ? ", a retry," : "") + " for " +
                     std::to_string((agenda_.now() - request.at) / 1000) + " ms, and could reach";
  for (const NodeIndex helper : helpers)
    text += " " + nodes_[helper]->id();
  checker_.violation(request.channel, text + (helpers.empty() ? " itself" : ""));
}

}  // namespace inkmesh::sim
