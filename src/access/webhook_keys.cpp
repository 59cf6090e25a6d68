#include "access/webhook_keys.h"

#include <algorithm>
#include <array>
#include <new>
#include <stdexcept>
#include <utility>

#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "access/encoding.h"
#include "access/key_file.h"
#include "base/text.h"
#include "base/unicode_text.h"

namespace inkmesh::access {
namespace {

[[noreturn]] void refuse_webhook_secret(const std::string& found) {
  throw std::runtime_error("expected one or two secrets of the form whsec_BASE64, of 24 to 64 bytes each, found " +
                           found + ". This command makes one: echo \"whsec_$(openssl rand -base64 32)\"");
}

std::string webhook_key_of(std::string_view secret) {
  constexpr std::string_view prefix = "whsec_";
  if (!starts_with(secret, prefix)) refuse_webhook_secret("text that does not begin with whsec_");
  std::string key;
  if (!append_decoded(key, secret.substr(prefix.size()))) refuse_webhook_secret("text that is not base64 with padding");
  if (key.size() < 24 || key.size() > 64) refuse_webhook_secret("a secret of " + counted(key.size(), "byte"));
  return key;
}

WebhookSecrets load_webhook_secrets(const std::string& path) {
  const std::string contents = read_secret(path);
  try {
    return WebhookSecrets(as_utf8(contents));
  } catch (const std::runtime_error& error) {
    throw std::runtime_error(path + ": " + error.what());
  }
}

std::shared_ptr<X509_STORE> load_authorities(const std::string& path) {
  const KeyFile file = parse_key_file(read_file(path));
  if (file.certificates.empty() || file.has_damaged_certificate)
    throw std::runtime_error(path + ": expected certificates as PEM, found " + file.description());
  const OwnErrors none_left;
  std::shared_ptr<X509_STORE> store(X509_STORE_new(), X509_STORE_free);
  if (!store) throw std::bad_alloc();
  for (const CertificatePtr& certificate : file.certificates) {
    if (X509_STORE_add_cert(store.get(), certificate.get()) != 1)
      throw std::runtime_error(path + ": " + openssl_error());
  }
  return store;
}

}  // namespace

WebhookSecrets::WebhookSecrets(std::string_view contents) {
  constexpr std::string_view space = " \t\r\n";
  for (std::size_t at = 0; (at = contents.find_first_not_of(space, at)) != std::string_view::npos;) {
    const std::size_t end = std::min(contents.find_first_of(space, at), contents.size());
    keys_.push_back(webhook_key_of(contents.substr(at, end - at)));
    if (keys_.size() > 2) refuse_webhook_secret("more than two");
    at = end;
  }
  if (keys_.empty()) refuse_webhook_secret("nothing");
}

std::string WebhookSecrets::sign(std::string_view id, std::int64_t time_s, std::string_view body) const {
  const std::string text = std::string(id).append(".").append(std::to_string(time_s)).append(".").append(body);
  const OwnErrors none_left;
  std::string header;
  for (const std::string& key : keys_) {
    std::array<unsigned char, SHA256_DIGEST_LENGTH> code{};
    if (HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
             reinterpret_cast<const unsigned char*>(text.data()), text.size(), code.data(), nullptr) == nullptr)
      throw std::runtime_error("cannot sign the call: " + openssl_error());
    header += header.empty() ? "v1," : " v1,";
    append_base64(header, {reinterpret_cast<const char*>(code.data()), code.size()});
  }
  return header;
}

std::string WebhookSecrets::fingerprint() const {
  WebhookSecrets sorted = *this;
  std::sort(sorted.keys_.begin(), sorted.keys_.end());
  return short_digest(sorted.sign("inkmesh key fingerprint", 0, {}));
}

WebhookKeys load_webhook_keys(const WebhookSettings& hook) {
  try {
    return {load_webhook_secrets(hook.secret_file), hook.ca_file.empty() ? nullptr : load_authorities(hook.ca_file)};
  } catch (const std::runtime_error& error) {
    throw std::runtime_error("webhook " + hook.id + ": " + error.what());
  }
}

}  // namespace inkmesh::access
