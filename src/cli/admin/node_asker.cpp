#include "cli/admin/node_asker.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <stdexcept>

#include "base/cluster_config.h"
#include "cli/admin/check_files.h"
#include "cli/common/own_cluster.h"
#include "cli/common/usage_error.h"
#include "config/config_values.h"
#include "config/config_yaml.h"

namespace inkmesh::cli {
namespace {

constexpr std::chrono::seconds kNodeTimeout{2};

}  // namespace

Address on_this_machine(const Address& listen) {
  return config::is_wildcard(listen) ? Address{listen.host == "::" ? "::1" : "127.0.0.1", listen.port} : listen;
}

NodeAsker::NodeAsker(const std::string& config_path, const NodeId& self) : config_(config::load_cluster(config_path)) {
  const NodeSettings* const own = find_node(config_.nodes, self);
  if (own == nullptr) {
    throw std::runtime_error(self + " is not in the cluster file any more, and was not restarted. Let it hand off " +
                             "its strokes before you stop it: systemctl reload inkmesh@" + self);
  }
  self_ = static_cast<std::size_t>(own - config_.nodes.data());
  const FileFindings files = check_files(config_, self);
  if (!files.mistakes.empty()) throw UsageError(files.mistakes.front());
  if (own->keys.empty()) return;
  own_key_.emplace(access::NodeKey::load_own(config_, *own));
  link_tls_.emplace(*own_key_, [](const std::string&) { return true; });
}

NodeView NodeAsker::ask_self() {
  const NodeSettings& own = config_.nodes[self_];
  std::vector<Place> places;
  if (own.admin) places.push_back({NodeUrl(on_this_machine(*own.admin))});
  // The token stays on this machine, so the certificate need not be checked.
  places.push_back({NodeUrl(on_this_machine(own.client.listen), config_.tls.has_value()), own_admin_token(config_)});
  places.back().url.any_certificate = true;
  relay_.reset();
  for (const Place& place : places) {
    std::optional<NodeView> view = ask_at(place, own.id);
    if (view && view->status) relay_ = place;
    if (view) return std::move(*view);
  }
  return ask_at_mesh(own);
}

std::vector<NodeView> NodeAsker::ask_all() {
  const NodeView own = ask_self();
  std::vector<NodeView> views;
  for (std::size_t begin = 0; begin < size(); begin += kAskedAtOnce) {
    std::vector<std::future<NodeView>> answers;
    for (std::size_t i = begin; i < std::min(size(), begin + kAskedAtOnce); ++i) {
      const auto ask = [this, i, &own] { return i == self_ ? own : ask_other(config_.nodes[i]); };
      answers.push_back(std::async(std::launch::async, ask));
    }
    for (std::future<NodeView>& answer : answers)
      views.push_back(answer.get());
  }
  return views;
}

NodeView NodeAsker::ask_other(const NodeSettings& node) const {
  if (std::optional<NodeView> view = relay_ ? ask_at(*relay_, node.id) : std::nullopt) return std::move(*view);
  for (const NodeUrl& url : urls_of_node(node)) {
    if (std::optional<NodeView> view = ask_at({url}, node.id)) return std::move(*view);
  }
  // A firewall may keep other servers from the client address, but not from the mesh address.
  NodeView view = ask_at_mesh(node);
  // It may still be opening its store, or have begun to stop.
  if (relay_ && view.runs) view.why_unready = "it does not answer " + config_.nodes[self_].id;
  return view;
}

/// Nothing if the node does not answer there.
std::optional<NodeView> NodeAsker::ask_at(const Place& place, const NodeId& node) const {
  try {
    const std::string target = relay_ && &place == &*relay_ ? "/status?node=" + node : "/status";
    std::optional<NodeStatus> status = NodeStatus::parse(http_get(place.url, target, kNodeTimeout, place.token).body);
    if (!status || status->id() != node) return std::nullopt;
    if (!status->raw("ready").empty()) return NodeView::of(std::move(*status));
    const HttpAnswer ready = http_get(place.url, "/readyz", kNodeTimeout);
    return NodeView{node, true, ready.status == 200 ? "" : "/readyz says " + ready.body};
  } catch (const std::runtime_error&) {
    return std::nullopt;  // another address may work
  }
}

/// A process listens at the mesh address once its store is open. It must have the node's key.
NodeView NodeAsker::ask_at_mesh(const NodeSettings& node) const {
  try {
    const std::string key = key_at(mesh_address_of(node), link_tls_ ? &*link_tls_ : nullptr, kNodeTimeout);
    if (!link_tls_ || std::find(node.keys.begin(), node.keys.end(), key) != node.keys.end()) return {node.id, true};
    return {node.id, false, "a process with the key " + key + " answers at its mesh address"};
  } catch (const std::runtime_error& error) {
    return {node.id, false, error.what()};
  }
}

Address NodeAsker::mesh_address_of(const NodeSettings& node) const {
  return &node == &config_.nodes[self_] ? on_this_machine(node.mesh.listen) : node.mesh.advertise;
}

/// Where another node itself may answer, and no load balancer.
std::vector<NodeUrl> NodeAsker::urls_of_node(const NodeSettings& node) const {
  std::vector<NodeUrl> urls;
  if (const auto admin = config::direct_admin_address(node)) urls.emplace_back(*admin);
  const bool tls = config_.tls.has_value();
  const Address& listen = node.client.listen;
  urls.emplace_back(config::is_wildcard(listen) ? Address{node.mesh.advertise.host, listen.port} : listen, tls);
  if (node.client_url.empty()) urls.emplace_back(node.client.advertise, tls);
  // Names and dates in certificates do not matter here: the address is often another one than clients use.
  for (NodeUrl& url : urls)
    url.any_certificate = true;
  return urls;
}

}  // namespace inkmesh::cli
