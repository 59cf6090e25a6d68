// Reads keys and certificates as PEM, DER, one line of base64, JWK, JWKS, or a JSON object of certificates.
// docs/reference/tokens.md lists the forms. Tokens, TLS and node keys share this reader.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "access/openssl.h"

namespace inkmesh::access {

struct FoundKey {
  KeyPtr key;
  std::string id;         ///< the `kid` of a JWK, or the name of a certificate in JSON; empty: none
  std::string algorithm;  ///< the `alg` of a JWK, or "encryption" if it is not for signatures; empty: not stated
};

struct KeyFile {
  /// In the order of the file. Certificates in PEM count as one chain: only the key of the first is here, and only if the
  /// file has no other public key.
  std::vector<FoundKey> public_keys;
  std::vector<FoundKey> private_keys;
  std::vector<CertificatePtr> certificates;
  std::vector<std::string> secrets;  ///< of JWKs of the type `oct`

  /// The first PEM block or JWK that cannot be read, for a message. Empty: none.
  std::string unusable;
  bool has_damaged_certificate = false;

  /// What the file has, for the end of "expected X, found ": "a certificate", or `unusable`.
  std::string description() const;
};

/// Reads all keys and certificates: read_file() limits their number. Does not throw for any contents.
KeyFile parse_key_file(std::string_view contents);

/// True if the bytes show a public key or a certificate, also a damaged one or one in a format that parse_key_file() does not read.
/// Such a file must not become a secret for HS256.
bool resembles_key(std::string_view contents);

/// The name of a missing file, for a message. It is left out if it may be the secret or the key that belongs into the file.
std::string shown_path(const std::string& path);

/// OpenSSL's name, such as "prime256v1" for P-256; empty if the key has no known curve.
std::string curve_of(const EVP_PKEY* key);

/// "a 2048-bit RSA key".
std::string describe(const EVP_PKEY* key);

}  // namespace inkmesh::access
