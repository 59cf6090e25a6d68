#include "access/tls.h"

#include <algorithm>
#include <ctime>
#include <stdexcept>
#include <string_view>
#include <utility>

#include <openssl/err.h>

#include "access/key_file.h"

namespace inkmesh::access {
namespace {

/// Clients choose among these. Others, which OpenSSL has too, cost a node a hundred times as much.
constexpr const char* kGroups = "X25519:P-256:P-384";

/// See count_key_updates().
void on_message(int is_sent, int, int content, const void* message, std::size_t size, SSL* connection, void*) {
  if (is_sent != 0 || content != SSL3_RT_HANDSHAKE || size == 0) return;
  if (*static_cast<const unsigned char*>(message) != SSL3_MT_KEY_UPDATE) return;
  if (auto* const counter = static_cast<std::uint32_t*>(SSL_get_app_data(connection))) ++*counter;
}

CertificatePtr certificate_of(const NodeKey& key) {
  CertificatePtr certificate(X509_new());
  X509_set_version(certificate.get(), X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(certificate.get()), 1);
  ASN1_TIME_set(X509_getm_notBefore(certificate.get()), 0);
  ASN1_TIME_set_string_X509(X509_getm_notAfter(certificate.get()), "99991231235959Z");
  X509_set_pubkey(certificate.get(), key.get());
  // Ed25519 has no separate digest.
  if (X509_sign(certificate.get(), key.get(), nullptr) == 0) {
    throw std::runtime_error("cannot make a certificate: " + openssl_error());
  }
  return certificate;
}

/// Browsers offer HTTP/2 as well.
int choose_protocol(SSL*, const unsigned char** chosen, unsigned char* chosen_bytes, const unsigned char* offered,
                    unsigned int offered_bytes, void*) {
  constexpr std::string_view http1 = "\x08http/1.1";
  const int found = SSL_select_next_proto(const_cast<unsigned char**>(chosen), chosen_bytes,
                                          reinterpret_cast<const unsigned char*>(http1.data()),
                                          static_cast<unsigned>(http1.size()), offered, offered_bytes);
  return found == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

/// Throws std::runtime_error with the file and the reason.
void use_chain(SSL_CTX* context, const KeyFile& chain, const std::string& path) {
  if (chain.certificates.empty() || chain.has_damaged_certificate) {
    throw std::runtime_error(path + ": expected a certificate and its chain, found " + chain.description());
  }
  for (const CertificatePtr& certificate : chain.certificates) {
    const bool is_own = certificate == chain.certificates.front();
    if ((is_own ? SSL_CTX_use_certificate(context, certificate.get())
                : SSL_CTX_add1_chain_cert(context, certificate.get())) != 1) {
      throw std::runtime_error(path + ": a certificate cannot be used: " + openssl_error());
    }
  }
}

/// Throws std::runtime_error with both files and the reason.
void use_certificate(SSL_CTX* context, const TlsSettings& settings) {
  const KeyFile chain = parse_key_file(read_file(settings.certificate));
  use_chain(context, chain, settings.certificate);
  const KeyFile keys = parse_key_file(read_file(settings.key));
  if (keys.private_keys.empty()) {
    throw std::runtime_error(settings.key + ": expected the private key of " + settings.certificate + ", found " +
                             keys.description());
  }
  const KeyPtr& key = keys.private_keys.front().key;
  const auto has_key = [&key](const CertificatePtr& each) {
    return X509_check_private_key(each.get(), key.get()) == 1;
  };
  // OpenSSL has a place for each kind of key. It would keep this one beside a certificate of another kind, and use neither.
  if (!has_key(chain.certificates.front())) {
    std::string reason = openssl_error();
    if (std::any_of(chain.certificates.begin(), chain.certificates.end(), has_key)) {
      reason = "it belongs to a later one. Put the server's own certificate first";
    }
    throw std::runtime_error(settings.key + " is not the private key of the first certificate in " +
                             settings.certificate + ": " + reason);
  }
  if (SSL_CTX_use_PrivateKey(context, key.get()) != 1 || SSL_CTX_check_private_key(context) != 1) {
    throw std::runtime_error(settings.key + " cannot be used with " + settings.certificate + ": " + openssl_error());
  }
}

std::int64_t seconds_of(const ASN1_TIME* time) {
  tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0;
}

}  // namespace

LinkTls::LinkTls(const NodeKey& own, Allows allows) : allows_(std::move(allows)), context_(SSL_CTX_new(TLS_method())) {
  const OwnErrors none_left;
  SSL_CTX* const context = context_.get();
  SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  SSL_CTX_set1_groups_list(context, kGroups);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE);
  // Otherwise each record takes two reads of the socket.
  SSL_CTX_set_read_ahead(context, 1);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_cert_verify_callback(context, &LinkTls::verify, this);
  const CertificatePtr certificate = certificate_of(own);
  if (SSL_CTX_use_certificate(context, certificate.get()) != 1 || SSL_CTX_use_PrivateKey(context, own.get()) != 1) {
    throw std::runtime_error("cannot use the node's key: " + openssl_error());
  }
}

int LinkTls::verify(X509_STORE_CTX* chain, void* self) {
  const X509* const certificate = X509_STORE_CTX_get0_cert(chain);
  const auto key = public_text_of(X509_get0_pubkey(certificate));
  const bool allowed = key && static_cast<const LinkTls*>(self)->allows_(*key);
  X509_STORE_CTX_set_error(chain, allowed ? X509_V_OK : X509_V_ERR_CERT_REJECTED);
  return allowed ? 1 : 0;
}

std::string proved_key(const SSL* connection) {
  const X509* const certificate = SSL_get0_peer_certificate(connection);
  if (certificate == nullptr || SSL_is_init_finished(connection) == 0) return {};
  return public_text_of(X509_get0_pubkey(certificate)).value_or(std::string());
}

std::shared_ptr<SSL_CTX> client_context(const TlsSettings& settings) {
  const OwnErrors none_left;
  std::shared_ptr<SSL_CTX> shared(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  SSL_CTX* const context = shared.get();
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
  // Idle connections keep no buffers.
  SSL_CTX_set_mode(context,
                   SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  // The file has the whole chain. Otherwise each handshake with a lone certificate would search for its issuer.
  SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
  // Otherwise a read would go on as long as a client sends records without data.
  SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);
  SSL_CTX_set1_groups_list(context, kGroups);
  SSL_CTX_set_msg_callback(context, on_message);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 1);
  SSL_CTX_set_alpn_select_cb(context, choose_protocol, nullptr);
  use_certificate(context, settings);
  return shared;
}

void count_key_updates(SSL* connection, std::uint32_t& counter) {
  SSL_set_app_data(connection, &counter);
}

Validity validity_of(const X509* certificate) {
  return {seconds_of(X509_get0_notBefore(certificate)), seconds_of(X509_get0_notAfter(certificate))};
}

Validity validity_of(const SSL_CTX* context) {
  const X509* const certificate = context == nullptr ? nullptr : SSL_CTX_get0_certificate(context);
  if (certificate == nullptr) return {};
  Validity all = validity_of(certificate);
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(const_cast<SSL_CTX*>(context), &chain);
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    const Validity issuer = validity_of(sk_X509_value(chain, i));
    all = {std::max(all.begin_s, issuer.begin_s), std::min(all.end_s, issuer.end_s)};
  }
  return all;
}

}  // namespace inkmesh::access
