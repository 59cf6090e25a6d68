#include "access/token.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <optional>
#include <set>
#include <stdexcept>
#include <utility>

#include "access/encoding.h"
#include "access/revocations.h"
#include "access/sign_in.h"
#include "access/token_keys.h"
#include "base/json_scanner.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "base/utf8.h"

#include <openssl/sha.h>

namespace inkmesh::access {
namespace {

constexpr std::size_t kTokenBytesMax = 8192;
constexpr unsigned kDepthMax = 16;

bool equal_in_any_case(std::string_view a, std::string_view b) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; };
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [&](char x, char y) { return lower(x) == lower(y); });
}

/// The members of a JSON object. After a mistake error() is the reason, and the rest counts for nothing.
class Members {
 public:
  /// `what`: the object's name in errors.
  Members(std::string_view json, const std::string& what) {
    JsonScanner scanner(json, kDepthMax);
    std::string_view key;
    if (!scanner.begin_object()) {
      fail(what + " is no JSON object");
      return;
    }
    while (scanner.next_member(key)) {
      JsonSlice slice;
      if (!scanner.value(slice)) break;
      members_.emplace_back(text_of(key), slice);
    }
    if (scanner.too_deep())
      fail(what + " has a value that is nested more than " + std::to_string(kDepthMax) + " levels deep");
    if (scanner.fault() != nullptr || !scanner.end()) fail(what + " is not valid JSON");
  }

  const std::string& error() const {
    return error_;
  }
  bool has(std::string_view name) {
    return find(name) != nullptr;
  }

  std::string text(std::string_view name) {
    const JsonSlice* slice = find(name);
    if (slice == nullptr) return {};
    if (slice->kind == JsonKind::string) return text_of(slice->text);
    fail(std::string(name) + " must be a string");
    return {};
  }

  /// As text(), for a value that revocations name, and that therefore must not get lost.
  std::string identifier(std::string_view name) {
    std::string value = text(name);
    if (error_.empty() && value.empty() && has(name) && !json_unescape(find(name)->text))
      fail(std::string(name) + " is not valid Unicode: it has half of a surrogate pair");
    return value;
  }

 protected:
  void fail(std::string error) {
    if (error_.empty()) error_ = std::move(error);
  }
  /// Half of a surrogate pair makes a text empty.
  static std::string text_of(std::string_view quoted) {
    return json_unescape(quoted).value_or(std::string());
  }
  /// Of two members with one name, parsers take different ones. So neither counts. Serializers write null for an absent value.
  const JsonSlice* find(std::string_view name) {
    const auto has_name = [&](const auto& member) { return member.first == name; };
    const auto found = std::find_if(members_.begin(), members_.end(), has_name);
    if (found == members_.end()) return nullptr;
    if (std::any_of(found + 1, members_.end(), has_name)) fail("the token has " + std::string(name) + " twice");
    return found->second.kind == JsonKind::null ? nullptr : &found->second;
  }

 private:
  std::vector<std::pair<std::string, JsonSlice>> members_;
  std::string error_;
};

/// The first part of a token.
class Header : public Members {
 public:
  explicit Header(std::string_view json) : Members(json, "the token's header") {
    algorithm = has("alg") ? text("alg") : "none";
    if (has("kid")) key = text("kid");
    if (has("typ")) check_type(text("typ"));
    // RFC 7515, section 4.1.11, and RFC 7797, section 7.
    if (has("crit")) fail("the token depends on extensions (crit) that the node does not know");
    if (const JsonSlice* encoded = find("b64"); encoded != nullptr && encoded->text != "true") {
      fail("the token's payload must be in base64url (b64)");
    }
  }

  std::string algorithm;
  std::optional<std::string> key;

 private:
  /// Tokens of other types say other things in the same words (RFC 8725, section 3.11).
  void check_type(const std::string& type) {
    constexpr std::string_view prefix = "application/";
    std::string_view name = type;
    if (equal_in_any_case(name.substr(0, prefix.size()), prefix)) name.remove_prefix(prefix.size());
    if (equal_in_any_case(name, "JWT") || equal_in_any_case(name, "at+jwt")) return;
    fail("the token's type (typ) is " + shortened(type, kClientBytesMax) + ": expected JWT or at+jwt");
  }
};

/// The second part of a token.
class Claims : public Members {
 public:
  explicit Claims(std::string_view json) : Members(json, "the token's payload") {}

  /// Without its key and its digests.
  Token token() {
    Token token{identifier("jti"), user(), rights(), rooms(), seconds("iat"), seconds("exp")};
    const std::string sign_in = own_text(kSignInClaim);
    for (const SignIn known : {SignIn::invitation, SignIn::proxy}) {
      if (sign_in == name_of(known)) token.sign_in = known;
    }
    token.maker = maker_in(own_text(kMakerClaim));
    // Its issuer wants to forbid what `admin` allows, so ignoring the claim would give more than was meant.
    const JsonSlice* const keeps_history = find(kKeepHistoryClaim);
    if (keeps_history != nullptr && keeps_history->text == "true" && has_any_admin(token))
      fail("inkmesh_keep_history no longer limits admin: give write, which cannot delete or remove permanently");
    return token;
  }

  /// Some libraries write fractions of a second.
  std::int64_t seconds(std::string_view name) {
    constexpr double max = 253'402'300'800;  // the year 10000
    const JsonSlice* slice = find(name);
    if (slice == nullptr) return 0;
    const double value = slice->kind == JsonKind::number ? std::atof(std::string(slice->text).c_str()) : -1;
    if (value >= 0 && value <= max) return static_cast<std::int64_t>(std::floor(value));
    fail(std::string(name) + " must be a time in seconds since 1970" +
         (value > max ? ", not in milliseconds" : ", as a number"));
    return 0;
  }

  /// `aud` is one text or a list.
  bool is_for(const std::string& audience) {
    const JsonSlice* slice = find("aud");
    if (slice == nullptr) return false;
    if (slice->kind == JsonKind::string) return text_of(slice->text) == audience;
    JsonScanner list(slice->text, kDepthMax);
    if (!list.begin_array()) return false;
    bool found = false;
    while (list.next_element()) {
      JsonSlice element;
      if (!list.value(element)) return false;
      found = found || (element.kind == JsonKind::string && text_of(element.text) == audience);
    }
    return found;
  }

  std::shared_ptr<const Rights> rights() {
    if (find("channels") == nullptr) {
      if (!has("rooms")) fail(R"(channels is missing: expected an object such as {"drawing_abc":"write"})");
      return std::make_shared<Rights>();
    }
    return rights_in("channels", [](const std::string& pattern) {
      return valid_pattern(pattern) ? std::string() : '"' + pattern + "\" is no channel, nor a prefix followed by *";
    });
  }

  /// Rooms may have any names. Releases that know no documents ignore this member.
  std::shared_ptr<const Rights> rooms() {
    if (find("rooms") == nullptr) return std::make_shared<Rights>();
    return rights_in("rooms", [](const std::string& pattern) {
      return pattern.empty() ? std::string("a room needs a name") : std::string();
    });
  }

 private:
  /// Of a claim that nodes write. Any other value is no error, because tokens may have any further claims.
  std::string own_text(std::string_view name) {
    const JsonSlice* slice = find(name);
    return slice != nullptr && slice->kind == JsonKind::string ? text_of(slice->text) : std::string();
  }

  /// `fault(pattern)`: empty if the pattern is right.
  template <typename Fault>
  std::shared_ptr<const Rights> rights_in(const std::string& member, const Fault& fault) {
    auto rights = std::make_shared<Rights>();
    if (find(member)->text == "[]") return rights;  // an empty map of PHP
    JsonScanner scanner(find(member)->text, kDepthMax);
    if (!scanner.begin_object()) fail(member + R"( must be an object such as {"drawing_abc":"write"})");
    std::string_view key;
    std::set<std::string> patterns;
    while (error().empty() && scanner.next_member(key)) {
      JsonSlice value;
      if (!scanner.value(value)) break;
      const std::string pattern = text_of(key);
      const auto right = value.kind == JsonKind::string ? right_of(text_of(value.text)) : std::nullopt;
      if (const std::string reason = fault(pattern); !reason.empty()) fail(member + ": " + reason);
      if (!right) fail(member + ": the right to " + pattern + " must be read, write or admin");
      if (!patterns.insert(pattern).second) fail(member + ": " + pattern + " is there twice");
      if (error().empty()) rights->add(pattern, *right);
    }
    return rights;
  }

  UserPtr user() {
    User user{identifier("sub"), text("name"), text("color")};
    if (user.id.empty() || !error().empty()) return nullptr;
    user.name = shortened(user.name, kUserNameBytesMax);
    if (!valid_user(user.id)) fail("sub must be 1 to 128 bytes without control characters");
    if (!valid_text(user.name, kUserNameBytesMax)) fail("name must not have control characters");
    if (!valid_text(user.color, kUserColorBytesMax)) fail("color must be at most 32 bytes without control characters");
    return std::make_shared<const User>(std::move(user));
  }
};

/// True if `iat` is later than any revocation's `before` can be, as when the signer took local time for UTC.
bool is_postdated(const Token& token, std::int64_t now_s) {
  return token.issued_s > now_s + kBeforeAheadMaxS;
}

std::string token_too_long() {
  return "the token is longer than " + std::to_string(kTokenBytesMax) + " bytes";
}

/// 12 of the characters that clients' names may have.
std::string name_suffix(std::string_view user) {
  constexpr std::string_view alphabet = "0123456789abcdefghjkmnpqrstvwxyz";
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest;
  SHA256(reinterpret_cast<const unsigned char*>(user.data()), user.size(), digest.data());
  std::string suffix(12, '0');
  for (std::size_t i = 0; i < suffix.size(); ++i)
    suffix[i] = alphabet[digest[i] & 31U];
  return suffix;
}

/// Personal tokens of 1.0.0 have only `write` on the list, and last for up to two years.
std::shared_ptr<const Rights> with_own_list(const Token& person) {
  auto rights = std::make_shared<Rights>(*person.rights);
  rights->add(list_of(person.user->id), Right::admin);
  return rights;
}

}  // namespace

std::string_view name_of(SignIn sign_in) {
  return sign_in == SignIn::invitation ? "invitation" : sign_in == SignIn::proxy ? "proxy" : "";
}

std::int64_t issue_time(const Token& token, std::int64_t now_s) {
  return is_postdated(token, now_s) ? 0 : token.issued_s;
}

LinkMaker maker_of(const Token& token, std::int64_t now_s) {
  LinkMaker maker{{}, issue_time(token, now_s)};
  if (token.user != nullptr) maker.digests.push_back(token.user_digest);
  // A link has room for two.
  if (!token.id.empty() || token.spelling_digest)
    maker.digests.push_back(token.id.empty() ? *token.spelling_digest : token.id_digest);
  return maker;
}

std::string Access::caller() const {
  if (token == nullptr) return "a client without a token";
  if (token->user != nullptr) return "user " + token->user->id;
  return token->id.empty() ? "a token without sub and jti" : "the link or token with jti " + token->id;
}

Access Access::to_room(std::string_view room, const Channel& drawing) const {
  if (rights == nullptr) return *this;
  const Right by_channel = rights->on(drawing);
  const Right by_room = token == nullptr || token->rooms == nullptr ? Right::none : token->rooms->on(room);
  auto both = std::make_shared<Rights>();
  both->add(drawing, std::max(by_channel, by_room));
  return {token, std::move(both)};
}

TokenChecker::TokenChecker(const AuthSettings& settings, std::shared_ptr<const Revocations> revocations)
    : audience_(settings.audience),
      sign_in_(settings.sign_in),
      anonymous_(std::make_shared<const Rights>(settings.anonymous)),
      revocations_(std::move(revocations)) {
  for (RevokedTokens tokens : settings.revoked) {
    revoked_.push_back(revocation_of(tokens));
    tokens.user = other_spelling(tokens.user);
    if (!tokens.user.empty()) revoked_.push_back(revocation_of(tokens));
  }
  for (const TokenKeySettings& key : settings.keys) {
    const bool is_secret = key.algorithm == TokenAlgorithm::hs256;
    const std::string contents = is_secret ? read_secret(key.file) : read_file(key.file);
    try {
      std::set<std::string> in_file;
      CheckingKeys usable = checking_keys(key.algorithm, contents);
      KeyFingerprints& shown = fingerprints_[key.id];
      for (TokenKey& found : usable.keys) {
        const std::uint64_t hash = found.signature.hash();
        const std::string fingerprint = found.signature.fingerprint();
        keys_.push_back(
            {key.id, found.id.empty() ? key.id : found.id, std::move(found.signature), hash, found.needs_id});
        in_file.insert(fingerprint + keys_.back().id_in_file);
        shown.keys.push_back(short_digest(fingerprint));
      }
      shown.whole = short_digest(joined({in_file.begin(), in_file.end()}));
      for (const std::string& warning : usable.warnings)
        warnings_.push_back(key.file + ": " + warning);
    } catch (const std::runtime_error& error) {
      throw std::runtime_error(key.file + ": " + error.what());
    }
  }
}

std::variant<TokenPtr, std::string> TokenChecker::check(const std::string& text, std::int64_t now_s) const {
  if (text.size() > kTokenBytesMax) return token_too_long();
  const auto jws = parse_jws(text);
  if (!jws) {
    const std::string mistake(why_no_jws(text));
    return "this is no JSON Web Token" + (mistake.empty() ? "" : ": " + mistake);
  }
  const Header header(jws->header);
  if (!header.error().empty()) return header.error();
  // The algorithm follows from the key and not from the token. Otherwise a client could sign with a public key as secret.
  const auto suits = [&](const Key& key) {
    return name_of(key.signature.algorithm()) == header.algorithm && key.is_named_by(header.key);
  };
  if (std::none_of(keys_.begin(), keys_.end(), suits)) {
    return kNoSuchKey + shortened(header.algorithm, kClientBytesMax) + " key" +
           (header.key ? " with the id (kid) " + shortened(*header.key, kClientBytesMax) : "");
  }
  const auto signer =
      std::find_if(keys_.begin(), keys_.end(), [&](const Key& key) { return suits(key) && key.signature.fits(*jws); });
  if (signer == keys_.end()) return kWrongSignature;
  return check_claims(jws->payload, signer->hash, now_s);
}

bool has_any_admin(const Token& token) {
  const auto has_admin = [](const std::shared_ptr<const Rights>& rights) {
    const auto is_admin = [](const auto& pattern) { return pattern.second == Right::admin; };
    return rights != nullptr && std::any_of(rights->patterns().begin(), rights->patterns().end(), is_admin);
  };
  return has_admin(token.rights) || has_admin(token.rooms);
}

bool TokenChecker::has_signed(const std::string& text) const {
  const auto jws = text.size() > kTokenBytesMax ? std::nullopt : parse_jws(text);
  if (!jws) return false;
  const Header header(jws->header);
  return std::any_of(keys_.begin(), keys_.end(), [&](const Key& key) {
    return (!key.needs_id || key.is_named_by(header.key)) && key.signature.fits(*jws);
  });
}

bool TokenChecker::Key::is_named_by(const std::optional<std::string>& kid) const {
  if (!kid || *kid == id) return !needs_id;
  return *kid == id_in_file;
}

std::variant<TokenPtr, std::string> TokenChecker::check_claims(std::string_view json, std::uint64_t signed_by,
                                                               std::int64_t now_s) const {
  Claims claims(json);
  auto token = std::make_shared<Token>(claims.token());
  token->key = signed_by;
  if (!token->id.empty()) token->id_digest = id_digest(token->id);
  if (token->user != nullptr) {
    token->user_digest = user_digest(token->user->id);
    if (const std::string lower = other_spelling(token->user->id); !lower.empty())
      token->spelling_digest = user_digest(lower);
  }
  if (is_personal(*token)) token->rights = with_own_list(*token);
  const std::int64_t valid_from_s = claims.seconds("nbf");
  const bool is_for_us = claims.is_for(audience_);
  if (!claims.error().empty()) return claims.error();
  if (!is_for_us) return "the token's audience (aud) is not \"" + audience_ + "\"";
  if (token->expires_s == 0) return "the token has no time of expiry (exp)";
  if (valid_from_s > now_s + kClockToleranceS) return "the token is not valid yet (nbf)";
  if (const char* reason = refusal(*token, now_s)) return reason;
  return token;
}

const char* TokenChecker::refusal(const Token& token, std::int64_t now_s) const {
  if (now_s > token.expires_s + kClockToleranceS) return kExpired.data();
  if (is_revoked(token, now_s)) {
    if (is_postdated(token, now_s)) return kPostdated;
    return token.issued_s == 0 && !is_revoked_as_of(token, now_s + kBeforeAheadMaxS) ? kUndated : kRevoked;
  }
  const bool has_key = std::any_of(keys_.begin(), keys_.end(), [&](const Key& key) { return key.hash == token.key; });
  return has_key ? nullptr : kKeyRemoved;
}

bool TokenChecker::is_revoked(const Token& token, std::int64_t now_s) const {
  return is_revoked_as_of(token, issue_time(token, now_s));
}

bool TokenChecker::is_revoked_as_of(const Token& token, std::int64_t issued_s) const {
  const auto ends_maker = [&](const TokenDigest& digest) { return revokes(digest, token.maker.issued_s); };
  return (!token.id.empty() && revokes(token.id_digest, issued_s)) ||
         (token.user != nullptr && revokes(token.user_digest, issued_s)) ||
         (token.spelling_digest && revokes(*token.spelling_digest, issued_s)) ||
         std::any_of(token.maker.digests.begin(), token.maker.digests.end(), ends_maker);
}

bool TokenChecker::revokes(const TokenDigest& digest, std::int64_t issued_s) const {
  const auto applies = [&](const Revocation& one) { return one.digest == digest && issued_s < one.before_s; };
  return std::any_of(revoked_.begin(), revoked_.end(), applies) ||
         (revocations_version() != 0 && issued_s < revocations_->before(digest));
}

std::int64_t TokenChecker::revoked_before(std::string_view id) const {
  const TokenDigest digest = id_digest(id);
  std::int64_t latest_s = revocations_ == nullptr ? 0 : revocations_->before(digest);
  if (latest_s == Revocation::kAllTokens) latest_s = 0;
  for (const Revocation& one : revoked_) {
    if (one.digest == digest && one.before_s != Revocation::kAllTokens) latest_s = std::max(latest_s, one.before_s);
  }
  return latest_s;
}

std::string TokenChecker::sign(const std::string& claims) const {
  const auto key = std::find_if(keys_.begin(), keys_.end(), [this](const Key& one) {
    return one.id == sign_in_->key && one.signature.algorithm() == TokenAlgorithm::hs256;
  });
  if (key == keys_.end()) throw std::logic_error("auth.sign_in.key names no secret");
  // Without `typ` and `kid`, because a link must fit into a coarse QR code. Nodes then try each of their secrets.
  return key->signature.sign(R"({"alg":"HS256"})", claims);
}

bool TokenChecker::knows_revocations() const {
  return revocations_ == nullptr || revocations_->is_complete();
}

std::uint64_t TokenChecker::revocations_version() const {
  return revocations_ == nullptr ? 0 : revocations_->version();
}

std::string sign_token(const std::string& claims, const SignatureKey& key, const std::string& id) {
  JsonWriter header;
  header.begin_object().member("alg", name_of(key.algorithm())).member("typ", "JWT");
  if (!id.empty()) header.member("kid", id);
  return key.sign(header.end_object().take(), claims);
}

std::string sign_token(const std::string& claims, TokenAlgorithm algorithm, const std::string& key,
                       const std::string& id) {
  if (algorithm == TokenAlgorithm::hs256) return sign_token(claims, SignatureKey(secret_in(key)), id);
  const TokenKey found = signing_key(key);
  if (found.signature.algorithm() != algorithm)
    throw std::runtime_error("this is no key for " + std::string(name_of(algorithm)));
  return sign_token(claims, found.signature, id);
}

std::string why_malformed(const std::string& token) {
  if (token.size() > kTokenBytesMax) return token_too_long();
  const Jws jws = parse_jws(token).value();
  Claims claims(jws.payload);
  claims.token();
  return claims.error();
}

std::variant<Access, std::string> access_with(const TokenChecker* tokens, const std::optional<std::string>& token,
                                              std::int64_t now_s) {
  if (tokens == nullptr) return Access{};
  if (!token) {
    if (tokens->anonymous()->none()) return kTokenRequired;
    return Access{nullptr, tokens->anonymous()};
  }
  auto checked = tokens->check(*token, now_s);
  if (auto* reason = std::get_if<std::string>(&checked)) return std::move(*reason);
  const TokenPtr& valid = std::get<TokenPtr>(checked);
  return Access{valid, valid->rights};
}

std::optional<ClientName> full_name(const Access& access, const ClientName& given) {
  if (access.rights == nullptr) return given;
  const std::string suffix = name_suffix(access.user_id());
  if (given.size() > suffix.size() && given.compare(given.size() - suffix.size(), suffix.size(), suffix) == 0) {
    return given;
  }
  return given.size() + suffix.size() > kClientBytesMax ? std::nullopt : std::optional(given + suffix);
}

}  // namespace inkmesh::access
