// Runs the webhooks of the cluster file, and pauses them while the node's store does not speak for the cluster.
#pragma once

#include "node/service.h"
#include "services/webhooks/webhooks.h"

namespace inkmesh::node {

class WebhookService : public Service {
 public:
  /// Throws as reload() does.
  explicit WebhookService(Host& host);

  bool take_effect(Effect& effect) override;
  void run() override;
  void report(Snapshot& now) const override {
    now.webhooks = webhooks_.status();
  }
  void reload(const ClusterConfig& next) override {
    webhooks_.apply(load_webhooks(next));
  }

 private:
  Host& host_;
  Webhooks webhooks_;
  MonotonicMs next_check_ms_ = 0;
};

}  // namespace inkmesh::node
