#include "http_client/authorities.h"

#include <cstdlib>
#include <stdexcept>

#include "access/openssl.h"

namespace inkmesh::http_client {
namespace {

struct Authorities {
  X509_STORE* store = nullptr;
  /// For a certificate that none of them has signed.
  std::string advice = "SSL_CERT_FILE can name a file with more authorities";
};

/// OpenSSL knows the place on the system for which it was built, but the portable archive brings it to other systems.
void load_system_authorities(X509_STORE* store) {
  for (const char* file : {X509_get_default_cert_file(),
                           "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Alpine, Arch, NixOS
                           "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora, RHEL
                           "/etc/pki/tls/certs/ca-bundle.crt",                   // their relatives
                           "/etc/ssl/ca-bundle.pem",                             // SUSE
                           "/etc/ssl/cert.pem"}) {
    if (X509_STORE_load_file(store, file) == 1) return;
  }
}

Authorities load_authorities() {
  const access::OwnErrors none_left;
  Authorities found{X509_STORE_new()};
  if (found.store == nullptr) return found;
  const auto value_of = [](const char* variable) {
    const char* const value = std::getenv(variable);
    return std::string(value != nullptr ? value : "");
  };
  const auto load = [&](const char* variable) {
    const std::string file = value_of(variable);
    if (file.empty() || X509_STORE_load_file(found.store, file.c_str()) == 1) return;
    found.advice = std::string(variable) + " must name a file with certificates in PEM: " + access::openssl_error();
  };
  if (value_of("CURL_CA_BUNDLE") != value_of("SSL_CERT_FILE")) load("CURL_CA_BUNDLE");
  if (value_of("SSL_CERT_FILE").empty()) load_system_authorities(found.store);
  load("SSL_CERT_FILE");
  const std::string folders = value_of("SSL_CERT_DIR");
  X509_STORE_load_path(found.store, folders.empty() ? X509_get_default_cert_dir() : folders.c_str());
  // Debian's default is a link to this folder. Other systems lack that link.
  if (folders.empty()) X509_STORE_load_path(found.store, "/etc/ssl/certs");
  return found;
}

/// Unlike the program curl, libcurl would ignore the environment. It would also parse the system's file again for each request.
const Authorities& authorities() {
  static const Authorities loaded = load_authorities();
  return loaded;
}

}  // namespace

bool accept_authorities(SSL_CTX* context, X509_STORE* own) {
  X509_STORE* const accepted = own != nullptr ? own : authorities().store;
  if (accepted == nullptr) return false;
  // libcurl changes the context's main store, before or after this call, depending on its release. It leaves this one alone.
  SSL_CTX_set1_verify_cert_store(context, accepted);
  // An intermediate authority is enough, as for curl.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
  return true;
}

std::shared_ptr<SSL_CTX> verifying_context() {
  const access::OwnErrors none_left;
  access::ContextPtr context(SSL_CTX_new(TLS_client_method()));
  if (!context || !accept_authorities(context.get(), nullptr))
    throw std::runtime_error("TLS cannot start: " + access::openssl_error());
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  return context;
}

const std::string& advice_on_authorities() {
  return authorities().advice;
}

}  // namespace inkmesh::http_client
