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
};

/// The keys for this algorithm in the contents of a file: at least one. Keys for other purposes are left out. Throws
/// std::runtime_error with the cause and the remedy, also for a private key.
std::vector<TokenKey> checking_keys(TokenAlgorithm algorithm, const std::string& contents);

/// The private key in the contents of a file, or else the secret. One line of base64 is a secret even if it encodes a private key,
/// because some back ends use such lines for HS256. Throws std::runtime_error with the cause and the remedy.
TokenKey signing_key(const std::string& contents);

}  // namespace inkmesh::access
