#include "services/webhooks/webhook_service.h"

#include <variant>

#include "base/timer_scale.h"

namespace inkmesh::node {
namespace {

constexpr MonotonicMs kCheckWebhooksMs = 1'000;

}  // namespace

WebhookService::WebhookService(Host& host)
    : host_(host), webhooks_(host.parts().core.hello().node, host.parts().store) {
  webhooks_.apply(load_webhooks(host.parts().config));
}

/// Only watches, because the entry is for the store.
bool WebhookService::take_effect(Effect& effect) {
  if (const auto* entry = std::get_if<MetaEntry>(&effect); entry != nullptr && entry->name == kSetBackEntry)
    webhooks_.note_loss();
  return false;
}

void WebhookService::run() {
  const NodeParts& parts = host_.parts();
  if (parts.config.webhooks.empty() || host_.now_ms() < next_check_ms_) return;
  next_check_ms_ = host_.now_ms() + kCheckWebhooksMs / timer_scale();
  webhooks_.set_paused(webhook_pause(parts.core.status(), parts.core.knows_deletions()));
}

}  // namespace inkmesh::node
