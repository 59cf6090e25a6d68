// The list `webhooks` of cluster.yaml. No message repeats a URL, because it may contain a secret.
#pragma once

#include <string>
#include <vector>

#include "config/config_section.h"
#include "inkmesh/config.h"

namespace inkmesh::config {

/// Reads up to 8 webhooks.
std::vector<WebhookSettings> read_webhooks(const Entry& list, Mistakes& mistakes);

/// The key `webhooks` with these entries. Empty if there are none.
std::string webhooks_yaml(const std::vector<WebhookSettings>& hooks);

}  // namespace inkmesh::config
