#include "services/webhooks/webhooks.h"

#include <algorithm>

#include "http_client/request.h"

namespace inkmesh::node {

std::vector<Webhook> load_webhooks(const ClusterConfig& config) {
  std::vector<Webhook> hooks;
  hooks.reserve(config.webhooks.size());
  for (const WebhookSettings& settings : config.webhooks)
    hooks.push_back({settings, access::load_webhook_keys(settings)});
  if (!hooks.empty()) http_client::require_libcurl();
  return hooks;
}

std::string webhook_pause(const CoreStatus& core, bool knows_deletions) {
  if (core.list_change.has_left() || !core.removed_by.empty()) return "the node was removed from the cluster";
  if (!core.superseded_by.empty()) return "the peers use another process with this node's id";
  const auto is_reached = [](const PeerStatus& peer) { return peer.state == "up" || peer.state == "suspect"; };
  const auto is_foreign = [](const RefusedProcess& process) {
    return process.reason == RefusedProcess::Reason::other_cluster;
  };
  // A deletion is final for a receiver, and that of another cluster may name a drawing that exists in this one.
  if (!core.peers.empty() && std::none_of(core.peers.begin(), core.peers.end(), is_reached) &&
      std::any_of(core.refused.begin(), core.refused.end(), is_foreign))
    return "the node meets only processes of another cluster";
  return knows_deletions ? "" : "the node does not know yet which channels were deleted";
}

void Webhooks::apply(std::vector<Webhook> hooks) {
  // Outlives the lock, because ending a sender waits for its thread.
  std::vector<std::unique_ptr<WebhookSender>> former;
  const MutexLock lock(mutex_);
  former.swap(senders_);
  for (Webhook& hook : hooks) {
    const std::string key = mark_key(hook.settings);
    const auto kept =
        std::find_if(former.begin(), former.end(), [&key](const auto& sender) { return sender->key() == key; });
    if (kept == former.end()) {
      senders_.push_back(std::make_unique<WebhookSender>(std::move(hook), node_, store_, marks_));
      continue;
    }
    (*kept)->update(std::move(hook));
    senders_.push_back(std::move(*kept));
    former.erase(kept);
  }
  for (const auto& sender : former)
    sender->cancel();
}

void Webhooks::set_paused(const std::string& reason) {
  const MutexLock lock(mutex_);
  for (const auto& sender : senders_)
    sender->set_paused(reason);
}

std::vector<WebhookStatus> Webhooks::status() const {
  const MutexLock lock(mutex_);
  std::vector<WebhookStatus> all;
  all.reserve(senders_.size());
  for (const auto& sender : senders_)
    all.push_back(sender->status());
  return all;
}

}  // namespace inkmesh::node
