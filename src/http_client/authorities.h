// The authorities whose certificates this program accepts from servers: see Site.
#pragma once

#include <memory>
#include <string>

struct ssl_ctx_st;     // OpenSSL's SSL_CTX
struct x509_store_st;  // OpenSSL's X509_STORE

namespace inkmesh::http_client {

/// `own`: Site::authorities. False if memory is short.
bool accept_authorities(ssl_ctx_st* context, x509_store_st* own);

/// For a client that does not use libcurl. Each connection must still say which host it expects. Throws std::runtime_error.
std::shared_ptr<ssl_ctx_st> verifying_context();

/// What to do about a certificate that none of them has signed.
const std::string& advice_on_authorities();

}  // namespace inkmesh::http_client
