// The files of a webhook: the secrets that sign its calls, as Standard Webhooks specifies, and the authorities of its receiver.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "access/openssl.h"
#include "inkmesh/config.h"

namespace inkmesh::access {

/// It does not change, so that threads may share it.
class WebhookSecrets {
 public:
  /// `contents`: one or two secrets of the form `whsec_BASE64`, with white space between them. Throws std::runtime_error, whose text
  /// repeats nothing of the contents.
  explicit WebhookSecrets(std::string_view contents);

  /// The value of the header webhook-signature: `v1,BASE64` for each secret. `time_s`: that of the header webhook-timestamp.
  std::string sign(std::string_view id, std::int64_t time_s, std::string_view body) const;

  /// 8 digits that are equal for the same secrets, in any order. They help no more in guessing a secret than any signed call does.
  std::string fingerprint() const;

 private:
  std::vector<std::string> keys_;
};

struct WebhookKeys {
  WebhookSecrets secrets;
  std::shared_ptr<X509_STORE> authorities;  ///< of `ca_file`; null without one
};

/// Throws std::runtime_error with the webhook, the file and the reason.
WebhookKeys load_webhook_keys(const WebhookSettings& hook);

}  // namespace inkmesh::access
