// Decides which keys of a file check tokens, and which one signs them. A public key is never taken as a secret.
#pragma once

#include <string>
#include <vector>

#include "access/jws.h"
#include "inkmesh/config.h"

namespace inkmesh::access {

struct TokenKey {
  SignatureKey signature;
  std::string id;  ///< the `kid` that the file gives the key; empty: none
  /// Only a token with that `kid` is checked with it. This bounds the work for a token without one.
  bool needs_id = false;
};

struct CheckingKeys {
  std::vector<TokenKey> keys;  ///< at least one
  /// Sentences without their period, about parts of the file whose tokens are refused.
  std::vector<std::string> warnings = {};
};

/// The keys for this algorithm in the contents of a file. Keys for other purposes and damaged ones are left out. Throws
/// std::runtime_error with the cause and the remedy if none is left, and for a private key.
CheckingKeys checking_keys(TokenAlgorithm algorithm, const std::string& contents);

/// The private key in the contents of a file, or else the secret. One line of base64 is a secret even if it encodes a private key,
/// because some back ends use such lines for HS256. Throws std::runtime_error with the cause and the remedy.
TokenKey signing_key(const std::string& contents);

}  // namespace inkmesh::access
