// How many requests and tokens the node has refused, by reason. The reasons are fixed, so no client can add a label to the metrics.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace inkmesh::server {

/// The kind of request: one over HTTP, the handshake of a WebSocket, or a message on it.
enum class RefusedAs : std::uint8_t { http, upgrade, message };
inline constexpr std::array<std::string_view, 3> kRefusedAsNames = {"http", "upgrade", "message"};

/// By the HTTP status that an answer has, or would have. `bad_request` stands for all others.
struct RefusalReason {
  std::string_view name;
  int status = 0;
};
inline constexpr std::array<RefusalReason, 10> kRefusalReasons = {{{"bad_request", 400},
                                                                   {"unauthorized", 401},
                                                                   {"forbidden", 403},
                                                                   {"not_found", 404},
                                                                   {"conflict", 409},
                                                                   {"deleted", 410},
                                                                   {"too_large", 413},
                                                                   {"rate_limited", 429},
                                                                   {"unavailable", 503},
                                                                   {"storage_full", 507}}};

/// Anybody can cause the first three. The others need a token that was signed with a key of this node.
enum class TokenFault : std::uint8_t {
  missing,
  malformed,
  signature,    ///< well-formed, but none of the keys has signed it
  removed_key,  ///< it was signed with a key after a reload had removed that key
  claims,       ///< such as `aud` or `nbf`
  expired,
  revoked,
};
inline constexpr std::array<std::string_view, 7> kTokenFaultNames = {"missing", "malformed", "signature", "removed_key",
                                                                     "claims",  "expired",   "revoked"};

/// Since the start of the process.
struct TokenCounts {
  std::uint64_t of(TokenFault fault) const {
    return refused[static_cast<std::size_t>(fault)];
  }

  std::uint64_t accepted = 0;
  std::array<std::uint64_t, kTokenFaultNames.size()> refused = {};
  std::string wrong_claim = {};  ///< the reason of the last TokenFault::claims
};

/// By RefusedAs, and then in the order of kRefusalReasons.
using RequestRefusals = std::array<std::array<std::uint64_t, kRefusalReasons.size()>, kRefusedAsNames.size()>;

}  // namespace inkmesh::server
