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
  /// As `until_s`: the end of the year 9999.
  static constexpr std::int64_t kNever = 253'402'300'799;

  TokenDigest digest = {};
  std::int64_t before_s = 0;      ///< it applies to tokens whose `iat` is lower. Seconds since 1970, not negative
  std::int64_t until_s = kNever;  ///< earlier only in revocations that 1.0.0 has made, see Revocations::add()

  friend bool operator<(const Revocation& a, const Revocation& b) {
    return std::tie(a.digest, a.before_s, a.until_s) < std::tie(b.digest, b.before_s, b.until_s);
  }
  friend bool operator==(const Revocation& a, const Revocation& b) {
    return !(a < b) && !(b < a);
  }
};

/// A node refuses to revoke further users and ids once it has this many.
constexpr std::size_t kRevokedNamesMax = 1'000'000;

}  // namespace inkmesh
