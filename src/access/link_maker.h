// What a link says about the token that made it: enough to tell whether that token was revoked, and not who it belongs to.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/revocation.h"

namespace inkmesh::access {

inline constexpr std::string_view kMakerClaim = "inkmesh_by";

struct LinkMaker {
  std::vector<TokenDigest>
      digests;                ///< of that token's `sub` and `jti`, as far as it has them. Empty: there is no maker
  std::int64_t issued_s = 0;  ///< its `iat`; 0 to 2^40 - 1
};

/// `issued_s` in five bytes, then the digests, as base64url. Links must be short, for their QR codes.
std::string claim_of(const LinkMaker& maker);
/// Without digests if the text is no result of claim_of().
LinkMaker maker_in(std::string_view claim);

}  // namespace inkmesh::access
