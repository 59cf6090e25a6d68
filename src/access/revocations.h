// The revocations that a node knows from POST /revocations, for TokenChecker. The loop adds them, and the server's threads read them.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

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

/// `until_s`: see Revocation.
Revocation revocation_of(const RevokedTokens& tokens, std::int64_t until_s);

/// A revocation ends as late as a token that expires at its `until_s`.
bool is_in_force(const Revocation& revocation, std::int64_t now_s);

/// Any thread. Revocations of one digest are not merged: each applies to its own tokens, for its own time.
class Revocations {
 public:
  /// Above `kept` revocations, those that have ended are dropped.
  explicit Revocations(std::size_t kept = kRevocationsKept) : kept_(kept) {}

  void add(const Revocation& revocation, std::int64_t now_s);
  /// Returns at most `limit` stored revocations, those that end last, and the latest first.
  using List = std::function<std::vector<Revocation>(std::size_t limit)>;
  /// Adds all that are in force, even beyond `kept`: nodes that were cut off from each other may each have accepted their limit.
  void load(const List& list, std::int64_t now_s);
  bool has(const Revocation& revocation) const;
  /// True if a revocation in force applies to a token with this digest and this `iat`.
  bool revokes(const TokenDigest& digest, std::int64_t issued_s, std::int64_t now_s) const;
  /// The latest `before` among the revocations in force with this digest, apart from those of all tokens. 0: there is none.
  std::int64_t latest_before(const TokenDigest& digest, std::int64_t now_s) const;
  std::size_t count_in_force(std::int64_t now_s);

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
  using ByEnd = std::multimap<std::int64_t, std::set<Revocation>::const_iterator>;

  void sort_by_clock(std::int64_t now_s) REQUIRES(mutex_);

  const std::size_t kept_;
  std::atomic<std::uint64_t> version_{0};
  std::atomic<bool> is_complete_{false};
  mutable Mutex mutex_;
  std::set<Revocation> all_ GUARDED_BY(mutex_);
  // Each of all_ is in one of these, by its `until_s`.
  ByEnd in_force_ GUARDED_BY(mutex_);
  ByEnd ended_ GUARDED_BY(mutex_);
};

}  // namespace inkmesh::access
