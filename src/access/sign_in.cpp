#include "access/sign_in.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "access/board_name.h"
#include "access/encoding.h"
#include "access/link_maker.h"
#include "access/revocations.h"
#include "base/json_writer.h"

namespace inkmesh::access {
namespace {

std::int64_t longest_expiry(const TokenChecker& tokens, std::int64_t now_s) {
  return now_s + tokens.sign_in()->days * kSecondsOfDay;
}

/// Leaves the object open.
JsonWriter begin_claims(const TokenChecker& tokens, std::int64_t issued_s, std::int64_t expires_s) {
  JsonWriter claims;
  claims.begin_object().member("aud", tokens.audience()).member("iat", issued_s).member("exp", expires_s);
  return claims;
}

void add_user(JsonWriter& claims, const User& user) {
  claims.member("sub", user.id);
  if (!user.name.empty()) claims.member("name", user.name);
  if (!user.color.empty()) claims.member("color", user.color);
}

void add_rights(JsonWriter& claims, std::string_view claim, const Rights* rights) {
  if (rights == nullptr || rights->patterns().empty()) return;
  claims.key(claim).begin_object();
  for (const auto& [pattern, right] : rights->patterns())
    claims.member(pattern, name_of(right));
  claims.end_object();
}

/// Uses all that a link has, and its user if there is one.
SignedToken sign_as_link(const TokenChecker& tokens, const Token& link) {
  JsonWriter claims = begin_claims(tokens, link.issued_s, link.expires_s);
  if (!link.id.empty()) claims.member("jti", link.id);
  if (link.user != nullptr) add_user(claims, *link.user);
  if (!link.maker.digests.empty()) claims.member(kMakerClaim, claim_of(link.maker));
  if (!has_any_admin(link)) claims.member(kKeepHistoryClaim, true);
  add_rights(claims, "channels", link.rights.get());
  add_rights(claims, "rooms", link.rooms.get());
  return {tokens.sign(claims.end_object().take()), link.expires_s};
}

std::shared_ptr<const Rights> only(std::string pattern, Right right) {
  auto rights = std::make_shared<Rights>();
  rights->add(std::move(pattern), right);
  return rights;
}

/// Uses the user, `sign_in` and the times of `person`.
SignedToken sign_personal(const TokenChecker& tokens, const Token& person) {
  const User& user = *person.user;
  const std::string names = prefix_of(user.id) + '*';
  JsonWriter claims = begin_claims(tokens, person.issued_s, person.expires_s);
  add_user(claims, user);
  claims.member(kSignInClaim, name_of(person.sign_in));
  claims.key("channels")
      .begin_object()
      .member(std::string(board::kPrefix).append(names), "admin")
      .member(std::string(board::kPrefix).append(board::kEncrypted).append(names), "admin")
      .member(list_of(user.id), "admin")
      .end_object();
  claims.key("rooms").begin_object().member(names, "admin").end_object();
  return {tokens.sign(claims.end_object().take()), person.expires_s};
}

Token new_person(User user, SignIn sign_in, std::int64_t now_s, std::int64_t expires_s) {
  Token person;
  person.user = std::make_shared<const User>(std::move(user));
  person.sign_in = sign_in;
  person.issued_s = now_s;
  person.expires_s = expires_s;
  return person;
}

}  // namespace

/// 80 bits of the digest, so nobody finds an id whose prefix is another person's.
std::string public_id_of(std::string_view user) {
  static_assert(std::tuple_size_v<TokenDigest> == board::kOwnerLength);
  std::string name;
  for (const std::uint8_t byte : user_digest(user))
    name += board::kOwnerDigits[byte & 31U];
  return name;
}

std::string prefix_of(std::string_view user) {
  return public_id_of(user) + '-';
}

Channel list_of(std::string_view user) {
  return std::string(board::kListPrefix) + public_id_of(user);
}

bool is_personal(const Token& token) {
  if (token.sign_in == SignIn::none || token.user == nullptr || !token.id.empty()) return false;
  const std::pair<std::string, Right> own{std::string(board::kPrefix) + prefix_of(token.user->id) + '*', Right::admin};
  const auto& patterns = token.rights->patterns();
  return std::find(patterns.begin(), patterns.end(), own) != patterns.end();
}

std::string link_id(const Channel& drawing, Right right) {
  constexpr std::size_t bytes = 12;  // each one makes the QR code denser
  const TokenDigest digest = id_digest("link " + std::string(name_of(right)) + ' ' + drawing);
  return base64_url({reinterpret_cast<const char*>(digest.data()), bytes});
}

SignedToken sign_invitation(const TokenChecker& tokens, const std::string& user, std::int64_t now_s) {
  return sign_personal(tokens, new_person({user, user, {}}, SignIn::invitation, now_s, longest_expiry(tokens, now_s)));
}

SignedToken sign_for_proxy(const TokenChecker& tokens, const std::string& user, std::int64_t now_s) {
  const std::string name = user.substr(0, user.find('@', 1));  // the header often has a mail address
  return sign_personal(tokens, new_person({user, name, {}}, SignIn::proxy, now_s, now_s + kProxyTokenS));
}

SignedToken sign_renewal(const TokenChecker& tokens, const Token& invitation, std::int64_t now_s) {
  Token renewed = invitation;
  renewed.issued_s = issue_time(invitation, now_s);
  renewed.expires_s = longest_expiry(tokens, now_s);
  return sign_personal(tokens, renewed);
}

std::int64_t reset_time(const TokenChecker& tokens, const LinkRequest& link, std::int64_t now_s) {
  return std::max(now_s, tokens.revoked_before(link_id(link.drawing, link.right))) + 1;
}

SignedToken sign_link(const TokenChecker& tokens, const LinkRequest& link, const Token& maker, std::int64_t reset_s,
                      std::int64_t now_s) {
  Token made;
  made.id = link_id(link.drawing, link.right);
  // Backdated, so that a reset also ends it at a node whose clock is behind. But not to before the last reset.
  made.issued_s = std::max({now_s - 2 * kClockToleranceS, tokens.revoked_before(made.id), reset_s});
  const std::int64_t longest_s = longest_expiry(tokens, now_s);
  made.expires_s = is_personal(maker) ? longest_s : std::min(longest_s, maker.expires_s);
  made.maker = maker_of(maker, now_s);
  if (link.room.empty()) {
    made.rights = only(link.drawing, link.right);
  } else {
    made.rooms = only(link.room, link.right);
  }
  return sign_as_link(tokens, made);
}

SignedToken sign_named_link(const TokenChecker& tokens, const Token& link, const Token& person, std::int64_t now_s) {
  Token named = link;
  named.user = person.user;
  named.user_digest = person.user_digest;
  named.spelling_digest = person.spelling_digest;
  named.expires_s = std::min({now_s + kNamedLinkS, link.expires_s, person.expires_s});
  // With the link's `iat`, a reset ends both at once. But the person may have been revoked and invited again since then.
  if (tokens.is_revoked(named, now_s)) named.issued_s = issue_time(person, now_s);
  return sign_as_link(tokens, named);
}

}  // namespace inkmesh::access
