// A revocation of tokens, as nodes store it and send it to each other.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <tuple>

namespace inkmesh {

/// Stands for a `sub` or a `jti`, which may be personal data. See access/revocations.h.
using TokenDigest = std::array<std::uint8_t, 16>;

struct Revocation {
  /// As `before_s`: whenever they were issued.
  static constexpr std::int64_t kAllTokens = INT64_MAX;

  TokenDigest digest = {};
  std::int64_t before_s = 0;  ///< it applies to tokens whose `iat` is lower. Seconds since 1970, not negative
  std::int64_t until_s = 0;   ///< when the last of these tokens expires. Seconds since 1970, not negative

  friend bool operator<(const Revocation& a, const Revocation& b) {
    return std::tie(a.digest, a.before_s, a.until_s) < std::tie(b.digest, b.before_s, b.until_s);
  }
  friend bool operator==(const Revocation& a, const Revocation& b) {
    return !(a < b) && !(b < a);
  }
};

/// A node refuses further revocations while this many are in force.
constexpr std::size_t kRevocationsInForceMax = 100'000;
/// A node keeps this many in memory, those that end last. So ended ones apply again if the clock was ahead and is corrected.
constexpr std::size_t kRevocationsKept = 2 * kRevocationsInForceMax;

}  // namespace inkmesh
