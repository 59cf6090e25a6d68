#include "access/proxy_secret.h"

#include <algorithm>
#include <stdexcept>

#include <openssl/crypto.h>

#include "access/encoding.h"
#include "access/jws.h"
#include "access/openssl.h"
#include "base/unicode_text.h"

namespace inkmesh::access {

std::string proxy_secret_file(const ClusterConfig& config) {
  if (!config.auth || !config.auth->sign_in || config.auth->sign_in->user_header.empty()) return {};
  for (const TokenKeySettings& key : config.auth->keys) {
    if (key.id == config.auth->sign_in->key) return key.file.substr(0, key.file.rfind('/') + 1) + kProxySecretName;
  }
  return {};
}

ProxySecret::ProxySecret(const std::string& file_contents) {
  constexpr std::size_t bytes_min = 32;
  const std::string secret = secret_in(as_utf8(file_contents));
  if (secret.size() < bytes_min ||
      !std::all_of(secret.begin(), secret.end(), [](char c) { return c > ' ' && c <= '~'; }))
    throw std::runtime_error("expected one word of at least 32 ASCII characters, as from: openssl rand -hex 32");
  digest_ = sha256(secret);
}

ProxySecret ProxySecret::load(const std::string& path) {
  try {
    return ProxySecret(read_secret(path));
  } catch (const std::runtime_error& error) {
    throw std::runtime_error("auth.sign_in.user_header needs the secret " + path + ", which the proxy sends as " +
                             kProxySecretHeader + " (" + error.what() +
                             "). inkmesh apply installs it. Or see 'Single sign-on' in docs/operating/whiteboard.md");
  }
}

bool ProxySecret::matches(std::string_view header) const {
  return CRYPTO_memcmp(sha256(header).data(), digest_.data(), digest_.size()) == 0;
}

}  // namespace inkmesh::access
