// The tokens of clients: JSON Web Tokens (RFC 7519), which any JWT library can sign. docs/reference/tokens.md has their members.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "access/jws.h"
#include "access/key_fingerprints.h"
#include "access/link_maker.h"
#include "inkmesh/access.h"
#include "inkmesh/config.h"
#include "inkmesh/revocation.h"
#include "inkmesh/types.h"

namespace inkmesh::access {

/// Why a token is refused that may be replaced by a new one.
inline constexpr std::string_view kExpired = "the token has expired";
inline constexpr const char* kRevoked = "the token was revoked";
inline constexpr const char* kPostdated = "the token was revoked, because its iat lies in the future";
inline constexpr const char* kUndated = "the token was revoked, because it has no iat: sign new tokens with one";
inline constexpr const char* kKeyRemoved = "the key that signed the token is not in use any more";
inline constexpr const char* kTokenRequired = "a token is required";
/// Why a token is refused that none of the keys has signed. The second one is only the start of the reason.
inline constexpr const char* kWrongSignature = "the token's signature does not fit the node's key";
inline constexpr const char* kNoSuchKey = "the node has no ";
/// Why a client has to try again later, or at another node.
inline constexpr const char* kRevocationsUnknown = "starting: the node does not know yet which tokens were revoked";

/// How a person has signed in, see access/sign_in.h.
enum class SignIn : std::uint8_t { none, invitation, proxy };
inline constexpr std::string_view kSignInClaim = "inkmesh_sign_in";
/// The value of that claim.
std::string_view name_of(SignIn sign_in);

/// Without it, a link could destroy a history at a node that still awaits its upgrade.
inline constexpr std::string_view kKeepHistoryClaim = "inkmesh_keep_history";

/// The content of a valid token.
struct Token {
  std::string id;  ///< `jti`; empty: none
  UserPtr user;    ///< null: it has no `sub`
  std::shared_ptr<const Rights> rights;
  std::shared_ptr<const Rights> rooms;              ///< to documents of Yjs, by the names that apps give them
  std::int64_t issued_s = 0;                        ///< seconds since 1970; 0: not given
  std::int64_t expires_s = 0;                       ///< seconds since 1970
  std::uint64_t key = 0;                            ///< a hash of the key that signed it
  TokenDigest id_digest = {};                       ///< of `id`, if it has one
  TokenDigest user_digest = {};                     ///< of `user`, if it has one
  std::optional<TokenDigest> spelling_digest = {};  ///< of other_spelling() of `user`, if there is one
  SignIn sign_in = SignIn::none;
  LinkMaker maker = {};  ///< of a link from POST /links
};
using TokenPtr = std::shared_ptr<const Token>;

/// True if it gives `admin` on any channel or room.
bool has_any_admin(const Token& token);

/// The time that revocations compare with their `before`: the token's `iat`, or 0 while that lies too far ahead to be true.
std::int64_t issue_time(const Token& token, std::int64_t now_s);
/// What a revocation must name to end this token.
LinkMaker maker_of(const Token& token, std::int64_t now_s);

/// The rights of a client.
struct Access {
  TokenPtr token;                        ///< null: the client has none
  std::shared_ptr<const Rights> rights;  ///< null: all, because the cluster has no `auth`
  bool is_unknown_page = false;  ///< it may be any site's page, so it gets no `admin` from a cluster without `auth`

  bool may(Right right, std::string_view channel) const {
    return rights == nullptr ? right != Right::admin || !is_unknown_page : rights->on(channel) >= right;
  }
  /// For the log: "user ann".
  std::string caller() const;
  /// The rights to a room's document, whose drawing has this name.
  Access to_room(std::string_view room, const Channel& drawing) const;
  UserPtr user() const {
    return token == nullptr ? nullptr : token->user;
  }
  std::string user_id() const {
    return token == nullptr || token->user == nullptr ? std::string() : token->user->id;
  }
};

/// The clocks of the nodes and of the back end may differ by this much.
constexpr std::int64_t kClockToleranceS = 60;

class Revocations;

/// Checks tokens with the keys of cluster.yaml. Threads may share it.
class TokenChecker {
 public:
  /// Reads the keys. Throws std::runtime_error with the file and the reason. `revocations`: null outside a node.
  explicit TokenChecker(const AuthSettings& settings, std::shared_ptr<const Revocations> revocations = nullptr);

  /// The token, or the reason why it is refused, as a sentence for developers.
  std::variant<TokenPtr, std::string> check(const std::string& text, std::int64_t now_s) const;

  /// True if one of the keys has signed the token, whatever it says.
  bool has_signed(const std::string& text) const;

  /// The same as check() for the payload of a token whose signature was checked. `signed_by`: Token::key.
  std::variant<TokenPtr, std::string> check_claims(std::string_view json, std::uint64_t signed_by,
                                                   std::int64_t now_s) const;

  /// The reason why a token that was valid is not valid any more: it has expired, was revoked, or its key is gone. Null:
  /// it is valid.
  const char* refusal(const Token& token, std::int64_t now_s) const;
  /// By the cluster file, or by a call. A link is also revoked with the token that made it.
  bool is_revoked(const Token& token, std::int64_t now_s) const;
  /// The latest `before` of the revocations of a `jti`; 0: none has one.
  std::int64_t revoked_before(std::string_view id) const;

  /// False while the node starts and may not know of a revocation. The caller must take no token then: see kRevocationsUnknown.
  bool knows_revocations() const;
  /// When it changes, refusal() may have another result for open connections.
  std::uint64_t revocations_version() const;

  std::size_t keys() const {
    return keys_.size();
  }
  /// For each id of `auth.keys`.
  const std::map<std::string, KeyFingerprints>& fingerprints() const {
    return fingerprints_;
  }
  /// About parts of key files whose tokens are refused. Each starts with the file, and has no period.
  const std::vector<std::string>& warnings() const {
    return warnings_;
  }
  /// The rights of clients without a token.
  const std::shared_ptr<const Rights>& anonymous() const {
    return anonymous_;
  }
  const std::string& audience() const {
    return audience_;
  }

  /// Nothing: nodes sign no tokens.
  const std::optional<SignInSettings>& sign_in() const {
    return sign_in_;
  }
  /// Signs a JSON object with the key of sign_in(), which must be set.
  std::string sign(const std::string& claims) const;

 private:
  struct Key {
    std::string id;          ///< in the cluster file
    std::string id_in_file;  ///< the kid in a JWKS or the like; else equal to `id`
    SignatureKey signature;
    std::uint64_t hash;
    bool needs_id;  ///< see TokenKey

    /// `kid`: of a token's header.
    bool is_named_by(const std::optional<std::string>& kid) const;
  };

  /// `issued_s`: in place of the token's own `iat`.
  bool is_revoked_as_of(const Token& token, std::int64_t issued_s) const;
  bool revokes(const TokenDigest& digest, std::int64_t issued_s) const;

  const std::string audience_;
  const std::optional<SignInSettings> sign_in_;
  std::vector<Key> keys_;
  std::map<std::string, KeyFingerprints> fingerprints_;
  std::vector<std::string> warnings_;
  const std::shared_ptr<const Rights> anonymous_;
  std::vector<Revocation> revoked_;  ///< by the cluster file
  const std::shared_ptr<const Revocations> revocations_;
};

/// Signs `claims`, a JSON object. `id`: the `kid`; empty: none. Throws std::runtime_error.
std::string sign_token(const std::string& claims, const SignatureKey& key, const std::string& id);
/// The same with the contents of a file that has a secret or a private key.
std::string sign_token(const std::string& claims, TokenAlgorithm algorithm, const std::string& key,
                       const std::string& id);

/// Why nodes refuse a result of sign_token(), whatever their keys and the time are. Empty: for no such reason.
std::string why_malformed(const std::string& token);

/// The rights of a client with this token, or without one; or the reason why it may do nothing. `tokens`: null without
/// `auth`.
std::variant<Access, std::string> access_with(const TokenChecker* tokens, const std::optional<std::string>& token,
                                              std::int64_t now_s);

/// The name under which a client draws: with `auth` the given one and 12 characters that follow from the user's id. So no
/// client can use up the ops of another user's clients. A name that has them already stays as it is. Nothing if the name
/// is too long.
std::optional<ClientName> full_name(const Access& access, const ClientName& given);

}  // namespace inkmesh::access
