// The names in certificates.
#pragma once

#include <string>

#include <openssl/x509v3.h>

namespace inkmesh::access {

/// Whether browsers accept the certificate for a host. Unlike curl, they ignore the Common Name, and wildcards such as `ws*`.
inline bool is_for(X509* certificate, const std::string& host) {
  constexpr int is_name = -2;  // and no address
  constexpr unsigned as_browsers = X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS;
  if (const int is_address = X509_check_ip_asc(certificate, host.c_str(), 0); is_address != is_name)
    return is_address == 1;
  return X509_check_host(certificate, host.data(), host.size(), as_browsers, nullptr) == 1;
}

}  // namespace inkmesh::access
