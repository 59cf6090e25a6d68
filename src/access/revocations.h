// The revocations that a node knows from POST /revocations, for TokenChecker. The loop adds them, and the server's threads read them.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "inkmesh/config.h"
#include "inkmesh/revocation.h"

namespace inkmesh::access {

/// How far a revocation's `before` may lie ahead: more than clocks differ, and less than time zones do.
constexpr std::int64_t kBeforeAheadMaxS = 900;

/// The first bytes of the SHA-256 of `sub:` and the user's id.
TokenDigest user_digest(std::string_view sub);
/// The same of `jti:` and the token's id.
TokenDigest id_digest(std::string_view jti);
/// A mail address with capital letters, in lower case: identity providers do not keep one spelling. Empty for any other id.
std::string other_spelling(std::string_view sub);

Revocation revocation_of(const RevokedTokens& tokens);

/// Any thread. A revocation never ends, so only the latest one of each user or id counts.
class Revocations {
 public:
  /// Also beyond kRevokedNamesMax: nodes that were cut off from each other may each have accepted their limit.
  void add(const Revocation& revocation);
  /// Tokens with this digest are revoked if their `iat` is lower. 0: it has no revocation.
  std::int64_t before(const TokenDigest& digest) const;
  /// The number of users and ids.
  std::size_t size() const;

  /// Rises with each new revocation.
  std::uint64_t version() const {
    return version_;
  }
  /// False while the node may lack revocations: see Core::knows_revocations(). It must take no token then.
  bool is_complete() const {
    return is_complete_;
  }
  void mark_complete(bool is_complete = true) {
    is_complete_ = is_complete;
  }

 private:
  std::atomic<std::uint64_t> version_{0};
  std::atomic<bool> is_complete_{false};
  mutable Mutex mutex_;
  std::map<TokenDigest, std::int64_t> before_ GUARDED_BY(mutex_);
};

}  // namespace inkmesh::access
