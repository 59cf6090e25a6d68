#include "access/token.h"

#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <stdexcept>

#include <openssl/pem.h>

#include "access/openssl.h"

namespace inkmesh::access::token_test {
namespace {

constexpr std::int64_t kNow = 1'800'000'000;
const std::string kSecret(40, 's');

class TokenTest : public ::testing::Test {
 protected:
  TokenTest() {
    std::string name = std::filesystem::temp_directory_path() / "inkmesh-token-XXXXXX";
    folder_ = mkdtemp(name.data());
    write("secret", kSecret + "\n");
    const KeyPtr curve(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
    const KeyPtr rsa(EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{2048}));
    curve_ = pem(curve.get(), true);
    rsa_ = pem(rsa.get(), true);
    write("curve", pem(curve.get(), false));
    write("rsa", pem(rsa.get(), false));
    settings.keys = {{"k1", TokenAlgorithm::hs256, path("secret")},
                     {"k2", TokenAlgorithm::es256, path("curve")},
                     {"k3", TokenAlgorithm::rs256, path("rsa")}};
  }
  ~TokenTest() override {
    std::filesystem::remove_all(folder_);
  }

  std::string path(const std::string& name) const {
    return folder_ / name;
  }
  void write(const std::string& name, const std::string& text) const {
    std::ofstream(path(name)) << text;
    chmod(path(name).c_str(), 0600);
  }
  static std::string pem(EVP_PKEY* key, bool is_private) {
    const BioPtr bio(BIO_new(BIO_s_mem()));
    if (is_private) {
      PEM_write_bio_PrivateKey(bio.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
    } else {
      PEM_write_bio_PUBKEY(bio.get(), key);
    }
    char* text = nullptr;
    const long size = BIO_get_mem_data(bio.get(), &text);
    return std::string(text, static_cast<std::size_t>(size));
  }
  static std::string claims(const std::string& more = "", std::int64_t expires_s = kNow + 60) {
    return R"({"aud":"inkmesh","exp":)" + std::to_string(expires_s) + R"(,"channels":{"d*":"write"})" + more + "}";
  }
  static std::string hs256(const std::string& payload, const std::string& id = "k1") {
    return sign_token(payload, TokenAlgorithm::hs256, kSecret, id);
  }
  /// The reason, or "accepted".
  std::string verdict(const std::string& token) const {
    const auto checked = TokenChecker(settings).check(token, kNow);
    const auto* reason = std::get_if<std::string>(&checked);
    return reason == nullptr ? "accepted" : *reason;
  }
  void refuses(const std::string& token, const std::string& part) const {
    const std::string reason = verdict(token);
    EXPECT_NE(reason.find(part), std::string::npos) << reason;
  }

  AuthSettings settings;
  std::string curve_;
  std::string rsa_;

 private:
  std::filesystem::path folder_;
};

TEST_F(TokenTest, TokensOfAllAlgorithmsAreAccepted) {
  EXPECT_EQ(verdict(hs256(claims())), "accepted");
  EXPECT_EQ(verdict(hs256(claims(), "")), "accepted") << "without kid";
  EXPECT_EQ(verdict(sign_token(claims(), TokenAlgorithm::es256, curve_, "k2")), "accepted");
  EXPECT_EQ(verdict(sign_token(claims(), TokenAlgorithm::rs256, rsa_, "")), "accepted");
}

/// Nodes of different releases compare fingerprints.
TEST_F(TokenTest, TheFingerprintOfASecretNeverChanges) {
  EXPECT_EQ(TokenChecker(settings).fingerprints().at("k1").whole, "2e975f70");
  EXPECT_EQ(TokenChecker(settings).fingerprints().at("k1").keys, std::vector<std::string>{"07926576"});
}

TEST_F(TokenTest, ATokenTellsUserRightsAndTimes) {
  const std::string text =
      hs256(claims(R"(,"sub":"u42","name":"Ann","color":"#e5383b","jti":"5f0c","iat":1799999000.5)"));
  const auto checked = TokenChecker(settings).check(text, kNow);
  const Token& token = *std::get<TokenPtr>(checked);
  EXPECT_EQ(token.user->id, "u42");
  EXPECT_EQ(token.user->name, "Ann");
  EXPECT_EQ(token.user->color, "#e5383b");
  EXPECT_EQ(token.id, "5f0c");
  EXPECT_EQ(token.issued_s, 1'799'999'000);
  EXPECT_EQ(token.expires_s, kNow + 60);
  EXPECT_EQ(token.rights->on("d1"), Right::write);
  EXPECT_EQ(token.rights->on("e1"), Right::none);
}

TEST_F(TokenTest, ForgedTokensAreRefused) {
  refuses("", "no JSON Web Token");
  refuses("a.b.c", "no JSON Web Token");
  refuses(std::string(9'000, 'a'), "longer than");
  refuses(sign_token(claims(), TokenAlgorithm::hs256, std::string(40, 'x'), "k1"), "signature does not fit");
  refuses(hs256(claims(), "k9"), "no HS256 key with the id (kid) k9");
  refuses(hs256(claims(), "k2"), "no HS256 key with the id (kid) k2");
  // {"alg":"none"}
  refuses("eyJhbGciOiJub25lIn0.eyJhdWQiOiJpbmttZXNoIn0.", "no none key");
  // The public key is no secret.
  std::ifstream in(path("rsa"));
  const std::string public_key((std::istreambuf_iterator<char>(in)), {});
  refuses(sign_token(claims(), TokenAlgorithm::hs256, public_key, "k3"), "no HS256 key");
  refuses(sign_token(claims(), TokenAlgorithm::hs256, public_key, ""), "signature does not fit");
}

TEST_F(TokenTest, OtherTypesAndExtensionsAreRefused) {
  const SignatureKey key(kSecret);
  const auto with = [&](const std::string& more) { return key.sign(R"({"alg":"HS256")" + more + "}", claims()); };
  for (const char* type : {"JWT", "jwt", "at+jwt", "AT+JWT", "application/at+jwt", "Application/JWT"})
    EXPECT_EQ(verdict(with(std::string(R"(,"typ":")") + type + "\"")), "accepted") << type;
  for (const char* type : {"logout+jwt", "dpop+jwt", "at+jwt2", "text/at+jwt", ""})
    refuses(with(std::string(R"(,"typ":")") + type + "\""), "type (typ)");
  refuses(with(R"(,"typ":7)"), "typ must be a string");
  EXPECT_EQ(verdict(with(R"(,"x5t":"abc","jku":{"unknown":"members"})")), "accepted");
  refuses(with(R"(,"crit":["exp2"],"exp2":1)"), "extensions (crit)");
  refuses(with(R"(,"crit":[])"), "extensions (crit)");
  refuses(with(R"(,"crit":["b64"],"b64":false)"), "extensions (crit)");
  refuses(with(R"(,"b64":false)"), "(b64)");
  EXPECT_EQ(verdict(with(R"(,"b64":true)")), "accepted");
  refuses(with(R"(,"alg":"none")"), "alg twice");
  refuses(with(R"(,"kid":"k1","kid":"k2")"), "kid twice");
  refuses(with(R"(,"kid":1)"), "kid must be a string");
}

TEST_F(TokenTest, OnlyTheCompactFormIsRead) {
  const std::string good = hs256(claims());
  for (const std::string& bad :
       {good + "=", good + ".", good + " ", "." + good, good.substr(0, good.rfind('.')), "e30." + good, good + "\n"}) {
    refuses(bad, "no JSON Web Token");
  }
  refuses(good.substr(0, good.rfind('.') + 1), "signature does not fit");
  const SignatureKey key(kSecret);
  refuses(key.sign("[]", claims()), "header is no JSON object");
  refuses(key.sign(R"({"alg":"HS256"} {})", claims()), "header is not valid JSON");
  refuses(key.sign(R"({"alg":"HS256"})", "hello"), "payload is no JSON object");
  refuses(key.sign(R"({"alg":"HS256"})", claims(R"(,"exp":1)")), "exp twice");
  refuses(key.sign(R"({"alg":"HS256"})", claims(R"(,"aud":"other")")), "aud twice");
  refuses(key.sign(R"({"alg":"HS256"})", R"({"aud":"inkmesh","exp":1800000060,"channels":{"a":"read","a":"admin"}})"),
          "a is there twice");
}

TEST_F(TokenTest, ATokenIsCheckedWithEachKeyOfItsAlgorithm) {
  const KeyPtr second(EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{2048}));
  write("second", pem(second.get(), false));
  settings.keys.push_back({"k4", TokenAlgorithm::rs256, path("second")});
  EXPECT_EQ(verdict(sign_token(claims(), TokenAlgorithm::rs256, pem(second.get(), true), "")), "accepted");
  EXPECT_EQ(verdict(sign_token(claims(), TokenAlgorithm::rs256, rsa_, "")), "accepted");
  refuses(sign_token(claims(), TokenAlgorithm::rs256, rsa_, "k4"), "signature does not fit");
  // SSL_get_error() would take errors that are left here for those of a client's connection.
  EXPECT_EQ(ERR_peek_error(), 0U);
  std::string broken = sign_token(claims(), TokenAlgorithm::es256, curve_, "");
  broken[broken.size() - 5] = broken[broken.size() - 5] == 'a' ? 'b' : 'a';
  refuses(broken, "signature does not fit");
  EXPECT_EQ(ERR_peek_error(), 0U);
}

TEST_F(TokenTest, WrongClaimsAreNamed) {
  refuses(hs256(claims("", kNow - 61)), "has expired");
  EXPECT_EQ(verdict(hs256(claims("", kNow - 59))), "accepted") << "clocks may differ";
  refuses(hs256(claims(R"(,"nbf":1800000100)")), "not valid yet");
  refuses(hs256(R"({"aud":"inkmesh","channels":{}})"), "no time of expiry");
  refuses(hs256(R"({"aud":"other","exp":1800000060,"channels":{}})"), "audience (aud)");
  refuses(hs256(R"({"aud":"inkmesh","exp":1800000060})"), "channels is missing");
  EXPECT_EQ(verdict(hs256(R"({"aud":"inkmesh","exp":1800000060,"rooms":{"plan":"read"}})")), "accepted");
  refuses(hs256(R"({"aud":"inkmesh","exp":1800000060,"channels":{"a":"own"}})"), "read, write or admin");
  refuses(hs256(R"({"aud":"inkmesh","exp":1800000060,"channels":{"a*b":"read"}})"), "a*b");
  refuses(hs256(claims(R"(,"sub":7)")), "sub must be a string");
  EXPECT_EQ(verdict(hs256(R"({"aud":["x","inkmesh"],"exp":1800000060,"channels":{}})")), "accepted");
}

TEST_F(TokenTest, AdminThatWasMeantToKeepTheHistoryIsRefused) {
  const auto with = [&](const std::string& rights) {
    return hs256(R"({"aud":"inkmesh","exp":1800000060,"inkmesh_keep_history":true,)" + rights + '}');
  };
  refuses(with(R"("channels":{"a":"write","b":"admin"})"), "give write");
  refuses(with(R"("rooms":{"a":"admin"})"), "give write");
  EXPECT_EQ(verdict(with(R"("channels":{"a":"write"})")), "accepted");
}

TEST_F(TokenTest, NullIsAbsent) {
  EXPECT_EQ(verdict(hs256(claims(R"(,"sub":"u42","name":null,"color":null)"))), "accepted");
  EXPECT_EQ(verdict(hs256(claims(R"(,"sub":null,"jti":null,"iat":null,"nbf":null,"rooms":null)"))), "accepted");
  EXPECT_EQ(verdict(hs256(claims(R"(,"rooms":[])"))), "accepted");
  const SignatureKey key(kSecret);
  EXPECT_EQ(verdict(key.sign(R"({"alg":"HS256","kid":null,"typ":null,"crit":null})", claims())), "accepted");
  refuses(key.sign(R"({"alg":null})", claims()), "no none key");
  refuses(hs256(R"({"aud":"inkmesh","exp":null,"channels":{}})"), "no time of expiry");
  refuses(hs256(R"({"aud":null,"exp":1800000060,"channels":{}})"), "audience (aud)");
  refuses(hs256(R"({"aud":"inkmesh","exp":1800000060,"channels":null,"rooms":null})"), "channels is missing");
  refuses(hs256(claims(R"(,"sub":null,"sub":"u42")")), "sub twice");
}

TEST_F(TokenTest, WrongUnitsAndFormsAreNamed) {
  refuses(hs256(claims("", kNow * 1'000)), "exp must be a time in seconds since 1970, not in milliseconds");
  refuses(hs256(claims(R"(,"iat":1800000000000)")), "not in milliseconds");
  refuses(hs256(claims(R"(,"nbf":"1800000000")")), "as a number");
  refuses(hs256(claims(R"(,"sub":"u\ud83d")")), "sub is not valid Unicode");
  refuses(hs256(claims(R"(,"jti":"u\ud83d")")), "jti is not valid Unicode");
  refuses(hs256(claims(R"(,"rooms":["plan"])")), "rooms must be an object");
}

TEST_F(TokenTest, AllLimitsCanBeReachedTogetherAndAreNamed) {
  const auto token = [](std::size_t sub, std::size_t color, std::size_t depth, std::size_t name) {
    return hs256(claims(R"(,"sub":")" + std::string(sub, 'u') + R"(","color":")" + std::string(color, 'c') +
                        R"(","x":)" + std::string(depth, '[') + std::string(depth, ']') + R"(,"name":")" +
                        std::string(name, 'n') + '"'));
  };
  std::size_t name = 5'700;
  while (token(128, 32, 16, name).size() < 8'192)
    ++name;
  EXPECT_EQ(verdict(token(128, 32, 16, name)), "accepted");
  refuses(token(128, 32, 16, name + 1), "8192 bytes");
  refuses(token(129, 32, 16, 1), "128 bytes");
  refuses(token(128, 33, 16, 1), "32 bytes");
  refuses(token(128, 32, 17, 1), "16 levels");
}

TEST_F(TokenTest, RevokedTokensAreRefused) {
  const std::string token = hs256(claims(R"(,"sub":"u42","jti":"5f0c","iat":1799999000)"));
  settings.revoked = {{"5f0c", "", 0}};
  refuses(token, "revoked");
  settings.revoked = {{"", "u42", 1'799'999'001}};
  refuses(token, "revoked");
  settings.revoked = {{"", "u42", 0}};
  refuses(token, "revoked");
  settings.revoked = {{"", "u42", 1'799'999'000}, {"other", "", 0}, {"", "u4", 0}};
  EXPECT_EQ(verdict(token), "accepted");
}

TEST_F(TokenTest, AMailAddressIsRevokedInEverySpelling) {
  const std::vector<std::string> spellings{"lee@staff.example.org", "Lee@Staff.example.org", "LEE@STAFF.EXAMPLE.ORG"};
  for (const std::string& revoked : spellings) {
    settings.revoked = {{"", revoked, 0}};
    for (const std::string& sub : spellings)
      refuses(hs256(claims(R"(,"sub":")" + sub + '"')), "revoked");
  }
  EXPECT_EQ(other_spelling("Ms Lee"), "") << "other names stay case-sensitive";
}

TEST_F(TokenTest, LinksWithOneIdAreRevokedUpToATime) {
  settings.revoked = {{"links:7", "", 1'799'999'001}};
  refuses(hs256(claims(R"(,"jti":"links:7","iat":1799999000)")), "revoked");
  EXPECT_EQ(verdict(hs256(claims(R"(,"jti":"links:7","iat":1799999001)"))), "accepted");
}

TEST_F(TokenTest, AnIssueTimeInTheFutureDoesNotEscapeARevocation) {
  const auto issued_in = [&](int seconds) {
    return hs256(claims(R"(,"sub":"u42","iat":)" + std::to_string(kNow + seconds)));
  };
  EXPECT_EQ(verdict(issued_in(3600)), "accepted");
  settings.revoked = {{"", "u42", kNow}};
  refuses(issued_in(3600), "iat lies in the future");
  EXPECT_EQ(verdict(issued_in(900)), "accepted");
}

TEST_F(TokenTest, ATokenEndsWithItsKey) {
  const auto checked = TokenChecker(settings).check(hs256(claims()), kNow);
  const TokenPtr token = std::get<TokenPtr>(checked);
  EXPECT_EQ(TokenChecker(settings).refusal(*token, kNow), nullptr);
  settings.keys.erase(settings.keys.begin());
  EXPECT_STREQ(TokenChecker(settings).refusal(*token, kNow), "the key that signed the token is not in use any more");
}

TEST_F(TokenTest, KeysThatDoNotSuitAreRefused) {
  const auto why = [&](const std::string& file, TokenAlgorithm algorithm) {
    settings.keys = {{"k", algorithm, path(file)}};
    try {
      const TokenChecker checker(settings);
    } catch (const std::runtime_error& error) {
      return std::string(error.what());
    }
    return std::string("accepted");
  };
  write("short", "secret");
  std::string wide = "\xff\xfe";
  for (const char letter : std::string("sixteen letters!"))
    wide += {letter, '\0'};
  write("short_utf16", wide);
  write("private", rsa_);
  EXPECT_NE(why("short", TokenAlgorithm::hs256).find("at least 32 bytes"), std::string::npos);
  EXPECT_NE(why("short_utf16", TokenAlgorithm::hs256).find("at least 32 bytes"), std::string::npos);
  EXPECT_NE(why("rsa", TokenAlgorithm::hs256).find("for RS256"), std::string::npos);
  EXPECT_NE(why("private", TokenAlgorithm::rs256).find("expected a public key"), std::string::npos);
  EXPECT_NE(why("missing", TokenAlgorithm::hs256).find("No such file"), std::string::npos);
}

TEST(FullName, FollowsFromTheUser) {
  Access ann;
  ann.rights = std::make_shared<const Rights>();
  auto token = std::make_shared<Token>();
  token->user = std::make_shared<const User>(User{"ann", "", ""});
  Access bob = ann;
  ann.token = token;
  const ClientName name = *full_name(ann, "tab1");
  EXPECT_EQ(name.size(), 4U + 12U);
  EXPECT_TRUE(valid_client(name));
  EXPECT_EQ(full_name(ann, name), name) << "a client may use its whole name again";
  EXPECT_NE(full_name(bob, "tab1"), name);
  EXPECT_NE(full_name(bob, name), name) << "nobody can take the name of another user's client";
  EXPECT_EQ(full_name(ann, std::string(53, 'a')), std::nullopt);
  EXPECT_EQ(full_name(Access{}, "tab1"), "tab1") << "without auth";
}

}  // namespace
}  // namespace inkmesh::access::token_test
