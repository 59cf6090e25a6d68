// A server to which this program connects, and why that can fail.
#pragma once

#include <memory>
#include <stdexcept>
#include <string>

#include "inkmesh/config.h"

struct x509_store_st;  // OpenSSL's X509_STORE

namespace inkmesh::http_client {

/// Its certificate is checked against the authorities that OpenSSL finds: the system's, SSL_CERT_FILE and SSL_CERT_DIR. Those
/// of CURL_CA_BUNDLE count, too.
struct Site {
  Address address;
  bool tls = false;
  /// The certificate is not checked. Only for questions whose answer need not be believed.
  bool any_certificate = false;
  /// True: http_proxy, https_proxy, all_proxy and no_proxy apply, as for curl. False: the connection is direct.
  bool may_use_proxy = false;
  /// Only these authorities are accepted. Null: those that OpenSSL finds.
  std::shared_ptr<x509_store_st> authorities = {};
  /// The IP address to dial. Empty: that of `address`, whose name the request has in any case.
  std::string connect_to = {};
};

/// A connection or a request has failed. what() has the address and the reason.
class Failure : public std::runtime_error {
 public:
  /// Dates are compared with this machine's clock.
  enum class Cause { other, unknown_name, unreachable, certificate_expired, certificate_not_yet_valid };

  explicit Failure(const std::string& text, Cause cause = Cause::other) : std::runtime_error(text), cause_(cause) {}

  Cause cause() const {
    return cause_;
  }

 private:
  Cause cause_;
};

}  // namespace inkmesh::http_client
