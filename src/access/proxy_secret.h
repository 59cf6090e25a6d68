// The secret with which a sign-on proxy proves that the user's name in a request comes from it, and not from a visitor.
#pragma once

#include <string>
#include <string_view>

#include "inkmesh/config.h"

namespace inkmesh::access {

inline constexpr const char* kProxySecretHeader = "X-Inkmesh-Proxy-Secret";
inline constexpr const char* kProxySecretName = "proxy.secret";

/// The file lies beside that of the key `auth.sign_in.key`. Empty: no proxy signs people in.
std::string proxy_secret_file(const ClusterConfig& config);

class ProxySecret {
 public:
  /// Both throw std::runtime_error with the cause and the remedy.
  explicit ProxySecret(const std::string& file_contents);
  static ProxySecret load(const std::string& path);

  bool matches(std::string_view header) const;

 private:
  std::string digest_;
};

}  // namespace inkmesh::access
