// The webhooks of a node. Each node sends the changes of its own store, so nodes need not agree on anything. Each webhook has a
// thread, so that a receiver that hangs delays nothing else.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "inkmesh/config.h"
#include "inkmesh/core_status.h"
#include "node/status/webhook_status.h"
#include "services/webhooks/marks.h"
#include "services/webhooks/sender.h"
#include "store/common/disk_store.h"

namespace inkmesh::node {

/// Reads the files of the webhooks, and loads libcurl if there are any. Throws std::runtime_error with the reason.
std::vector<Webhook> load_webhooks(const ClusterConfig& config);

/// Why the node's store does not speak for the cluster, so that its changes could mislead a receiver. Empty: it does.
std::string webhook_pause(const CoreStatus& core, bool knows_deletions);

class Webhooks {
 public:
  /// `store` must outlive the object.
  Webhooks(NodeId node, store::DiskStore& store) : node_(std::move(node)), store_(store), marks_(store) {}

  /// Starts, updates and ends senders. New ones are paused until set_paused(). For one thread, which may wait for a checkpoint.
  void apply(std::vector<Webhook> hooks);
  /// `reason`: of webhook_pause(). Any thread.
  void set_paused(const std::string& reason);
  /// In the order of the cluster file. Any thread.
  std::vector<WebhookStatus> status() const;
  /// See Marks::note_loss().
  void note_loss() {
    marks_.note_loss();
  }

 private:
  const NodeId node_;
  store::DiskStore& store_;
  Marks marks_;
  mutable Mutex mutex_;
  std::vector<std::unique_ptr<WebhookSender>> senders_ GUARDED_BY(mutex_);
};

}  // namespace inkmesh::node
