// Ownership of OpenSSL's objects, and its errors.
//
// OpenSSL keeps errors in a queue of the thread, and SSL_get_error() takes any error there for one of its connection. So every
// call on a connection goes through tls_call(), and a function that asks for openssl_error() begins with an OwnErrors.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

namespace inkmesh::access {

template <auto Free>
struct Freed {
  template <typename Object>
  void operator()(Object* object) const {
    Free(object);
  }
};

using KeyPtr = std::unique_ptr<EVP_PKEY, Freed<EVP_PKEY_free>>;
using CertificatePtr = std::unique_ptr<X509, Freed<X509_free>>;
using BioPtr = std::unique_ptr<BIO, Freed<BIO_free_all>>;
using DigestPtr = std::unique_ptr<EVP_MD_CTX, Freed<EVP_MD_CTX_free>>;
using ContextPtr = std::unique_ptr<SSL_CTX, Freed<SSL_CTX_free>>;
using SslPtr = std::unique_ptr<SSL, Freed<SSL_free>>;

/// The reason of this thread's first error, such as "no start line", and forgets all of them.
std::string openssl_error();

/// While it exists, openssl_error() tells errors of the calls since its begin alone. None of them is left behind.
class OwnErrors {
 public:
  OwnErrors() {
    ERR_clear_error();
  }
  ~OwnErrors() {
    ERR_clear_error();
  }
  OwnErrors(const OwnErrors&) = delete;
  OwnErrors& operator=(const OwnErrors&) = delete;
};

/// The result of a call on a connection.
struct TlsResult {
  int error = SSL_ERROR_NONE;  ///< as SSL_get_error() tells it
  std::size_t bytes = 0;       ///< read or written; without an error at least 1
};

/// Runs `call()`, which is SSL_read, SSL_write or SSL_do_handshake on `connection`.
template <typename Call>
TlsResult tls_call(const SSL* connection, Call&& call) {
  // Clearing visits all 16 places of the queue, also if it is empty.
  if (ERR_peek_error() != 0) ERR_clear_error();
  const int result = call();
  if (result > 0) return {SSL_ERROR_NONE, static_cast<std::size_t>(result)};
  return {SSL_get_error(connection, result), 0};
}

/// Reads a small file. Throws std::runtime_error with its name and the reason.
std::string read_file(const std::string& path);
/// The same for a secret or a private key. Throws also if others than the file's owner and group may read it.
std::string read_secret(const std::string& path);

}  // namespace inkmesh::access
