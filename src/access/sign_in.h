// The tokens that nodes sign themselves, with the key of `auth.sign_in`: personal ones, and links to one drawing. Nothing about them is
// stored. All times are seconds since 1970. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "access/token.h"

namespace inkmesh::access {

constexpr std::int64_t kSecondsOfDay = 86'400;
/// Short, because the proxy may stop vouching for the person. Her pages ask the proxy again.
constexpr std::int64_t kProxyTokenS = 3'600;
/// Of a link with a person's name. Short for the same reason.
constexpr std::int64_t kNamedLinkS = 3'600;

struct SignedToken {
  std::string text;
  std::int64_t expires_s = 0;
};

/// The names of a person's boards, pads and texts begin with this: 16 characters that follow from her id, and a dash. All prefixes have
/// one length, so none contains another.
std::string prefix_of(std::string_view user);
/// That prefix without its dash. With single sign-on, other people get it in place of her mail address.
std::string public_id_of(std::string_view user);
/// The channel in which her pages keep the list of her boards.
Channel list_of(std::string_view user);

/// True for a token that signs a person in: it has the claim `inkmesh_sign_in`, a user, `admin` on her prefix, and no `jti`, whose
/// revocation could end before her links do.
bool is_personal(const Token& token);

/// The `jti` of all links with this right to a drawing. Revoking it resets them.
std::string link_id(const Channel& drawing, Right right);

// These need `tokens.sign_in()`. They do not check whether the result is revoked.

/// The personal token for `inkmesh invite`. `user`: see valid_user().
SignedToken sign_invitation(const TokenChecker& tokens, const std::string& user, std::int64_t now_s);
/// The personal token of a user for whom a trusted proxy vouches.
SignedToken sign_for_proxy(const TokenChecker& tokens, const std::string& user, std::int64_t now_s);
/// `invitation` with a later expiry. It keeps its `iat`, so a revocation also ends a token that was renewed before the news arrived.
SignedToken sign_renewal(const TokenChecker& tokens, const Token& invitation, std::int64_t now_s);

struct LinkRequest {
  Channel drawing;
  std::string
      room;  ///< empty: the link is for the channel. Else for this room, whose drawing `drawing` is. Must not end in `*`
  Right right = Right::read;
};

/// The `before` of a revocation that ends all links of this kind so far.
std::int64_t reset_time(const TokenChecker& tokens, const LinkRequest& link, std::int64_t now_s);

/// A link that ends when `maker` is revoked. Unless `maker` is personal, the link also expires with it. A link to a room also has its
/// right on the room's drawing, where pages keep a text's history: if `maker` has that right.
/// `reset_s`: the reset_time() of a revocation that is about to be made; 0: none.
SignedToken sign_link(const TokenChecker& tokens, const LinkRequest& link, const Token& maker, std::int64_t reset_s,
                      std::int64_t now_s);

/// The rights of `link` with the user of `person`, for somebody who has signed in and opens another person's link. Whatever revokes one
/// of the two also ends the result. Both must be valid.
SignedToken sign_named_link(const TokenChecker& tokens, const Token& link, const Token& person, std::int64_t now_s);

}  // namespace inkmesh::access
