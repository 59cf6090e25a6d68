// JSON Web Signatures in their compact form (RFC 7515): header.payload.signature, each in base64url. The meaning of header
// and payload is in token.cpp.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "access/openssl.h"
#include "inkmesh/config.h"

namespace inkmesh::access {

struct Jws {
  std::string header;
  std::string payload;
  std::string signature;
  std::string_view signed_text;  ///< a part of the text that parse_jws() got
};

/// Nothing unless it has three parts in base64url without padding.
std::optional<Jws> parse_jws(std::string_view text);

/// The likely mistake in a text that parse_jws() refuses, for developers. Empty: the text does not resemble a token.
std::string_view why_no_jws(std::string_view text);

/// `HS256`, and so on.
std::string_view name_of(TokenAlgorithm algorithm);

/// The secret without the line's end that editors and shells add.
std::string secret_in(const std::string& file_contents);

/// Makes or checks signatures. It does not change, so that threads may share it.
class SignatureKey {
 public:
  /// For HS256.
  explicit SignatureKey(std::string secret);
  /// `key`: a public or private key that suits the algorithm. token_keys.h finds such keys in files.
  SignatureKey(TokenAlgorithm algorithm, KeyPtr key);

  TokenAlgorithm algorithm() const {
    return algorithm_;
  }
  /// The same for the same key, whatever the form of its file.
  std::uint64_t hash() const;
  /// Like hash(), but equal on every machine and in every release, and safe to show. For a secret it is derived from a signature, so it
  /// tells no more about the secret than any token does.
  std::string fingerprint() const;

  bool fits(const Jws& jws) const;
  /// The compact form. Throws std::runtime_error without a private key.
  std::string sign(std::string_view header, std::string_view payload) const;

 private:
  TokenAlgorithm algorithm_;
  std::string secret_;  ///< of HS256
  KeyPtr key_;          ///< of the other algorithms
};

}  // namespace inkmesh::access
