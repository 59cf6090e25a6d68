// Keys, certificates and secrets in the forms that tools and identity providers write.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <regex>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <openssl/bn.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/rand.h>

#include "access/encoding.h"
#include "access/key_file.h"
#include "access/tls.h"
#include "access/token.h"
#include "access/token_keys.h"
#include "access/webhook_keys.h"

namespace inkmesh::access::key_forms_test {
namespace {

using ::testing::HasSubstr;
using Forms = std::map<std::string, std::string>;

constexpr std::int64_t kNow = 1'800'000'000;
const std::string kClaims = R"({"aud":"inkmesh","exp":1800000060,"channels":{}})";
const std::string kMark = "\xEF\xBB\xBF";

template <typename Write>
std::string written(const Write& write) {
  const BioPtr bio(BIO_new(BIO_s_mem()));
  write(bio.get());
  char* text = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

std::string replaced(const std::string& text, const char* pattern, const char* replacement) {
  return std::regex_replace(text, std::regex(pattern), replacement);
}

std::string base64(const std::string& bytes) {
  std::string text;
  append_base64(text, bytes);
  return text;
}

std::string base64url(const std::string& bytes) {
  return replaced(replaced(replaced(base64(bytes), "\\+", "-"), "/", "_"), "=", "");
}

std::string hex(const std::string& bytes) {
  std::string text;
  for (const char byte : bytes)
    text += {"0123456789abcdef"[(byte >> 4) & 15], "0123456789abcdef"[byte & 15]};
  return text;
}

std::string utf16(const std::string& ascii) {
  std::string bytes = "\xFF\xFE";
  for (const char c : ascii)
    bytes += {c, '\0'};
  return bytes;
}

std::string in_quotes(const std::string& text) {
  return '"' + replaced(text, "\n", "\\n") + '"';
}

/// A key pair with a certificate that it has signed itself.
struct Pair {
  explicit Pair(EVP_PKEY* made) : key(made), is_rsa(EVP_PKEY_get_id(made) == EVP_PKEY_RSA) {
    X509_gmtime_adj(X509_getm_notBefore(certificate.get()), 0);
    X509_gmtime_adj(X509_getm_notAfter(certificate.get()), 3'600);
    X509_set_pubkey(certificate.get(), made);
    X509_sign(certificate.get(), made, EVP_sha256());
  }

  TokenAlgorithm algorithm() const {
    return is_rsa ? TokenAlgorithm::rs256 : TokenAlgorithm::es256;
  }
  std::string public_der() const {
    return written([this](BIO* out) { i2d_PUBKEY_bio(out, key.get()); });
  }
  std::string public_pem() const {
    return written([this](BIO* out) { PEM_write_bio_PUBKEY(out, key.get()); });
  }
  std::string certificate_der() const {
    return written([this](BIO* out) { i2d_X509_bio(out, certificate.get()); });
  }
  std::string certificate_pem() const {
    return written([this](BIO* out) { PEM_write_bio_X509(out, certificate.get()); });
  }
  std::string private_der() const {
    return written([this](BIO* out) { i2d_PrivateKey_bio(out, key.get()); });
  }
  std::string private_pem(const EVP_CIPHER* cipher = nullptr) const {
    return written(
        [&](BIO* out) { PEM_write_bio_PKCS8PrivateKey(out, key.get(), cipher, "secret", 6, nullptr, nullptr); });
  }
  std::string number(const char* name) const {
    BIGNUM* value = nullptr;
    EVP_PKEY_get_bn_param(key.get(), name, &value);
    std::string bytes(static_cast<std::size_t>(BN_num_bytes(value)), '\0');
    BN_bn2bin(value, reinterpret_cast<unsigned char*>(bytes.data()));
    BN_free(value);
    return '"' + base64url(bytes) + '"';
  }
  /// `more`: members, each with a comma before it.
  std::string jwk(const std::string& more = "") const {
    return is_rsa ? R"({"kty":"RSA","n":)" + number("n") + R"(,"e":)" + number("e") + more + "}"
                  : R"({"kty":"EC","crv":"P-256","x":)" + number("qx") + R"(,"y":)" + number("qy") + more + "}";
  }
  std::string private_jwk() const {
    return jwk(R"(,"kid":"own","d":)" + number(is_rsa ? "d" : "priv"));
  }
  std::string token(const std::string& id = "") const {
    return sign_token(kClaims, algorithm(), private_pem(), id);
  }

  KeyPtr key;
  CertificatePtr certificate{X509_new()};
  bool is_rsa;
};

const Pair& rsa() {
  static const Pair pair(EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{2048}));
  return pair;
}

Pair curve(const char* name = "P-256") {
  return Pair(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", name));
}

/// What editors, shells and environment variables make of a text in PEM.
Forms as_saved(const std::string& pem) {
  return {{"PEM", pem},
          {"byte order mark", kMark + pem},
          {"CRLF", replaced(pem, "\n", "\r\n")},
          {"UTF-16", utf16(pem)},
          {"no last line break", pem.substr(0, pem.size() - 1)},
          {"literal \\n in quotes", in_quotes(pem)},
          {"one line", replaced(pem, "\n", " ")},
          {"indented", "key: |\n  " + replaced(pem, "\n", "\n  ")},
          {"text before it", "Bag Attributes\n    friendlyName: a\n" + pem},
          {"base64 of PEM", base64(pem) + "\n"}};
}

Forms public_forms(const Pair& pair) {
  const std::string der = pair.public_der();
  Forms forms = as_saved(pair.public_pem());
  forms.insert({{"DER", der},
                {"certificate", pair.certificate_pem()},
                {"certificate in DER", pair.certificate_der()},
                {"Keycloak's line", base64(der) + "\n"},
                {"Keycloak's realm", R"({"realm":"a","public_key":")" + base64(der) + R"(","tokens-not-before":0})"},
                {"base64url", base64url(der)},
                {"base64 in UTF-16", utf16(base64(der) + "\r\n")},
                {"JWK", pair.jwk()},
                {"JWKS", kMark + R"({"keys":[)" + pair.jwk(R"(,"use":"sig")") + "]}\r\n"},
                {"JWKS in a string", '"' + replaced(R"({"keys":[)" + pair.jwk() + "]}", "\"", "\\\"") + '"'},
                {"base64 of JWK", base64(pair.jwk())},
                {"Firebase", R"({"a1":)" + in_quotes(pair.certificate_pem()) + "}"}});
  if (pair.is_rsa) {
    const std::string pkcs1 = der.substr(24);  // behind the algorithm and the head of the bit string
    forms["PKCS#1"] = "-----BEGIN RSA PUBLIC KEY-----\n" + base64(pkcs1) + "\n-----END RSA PUBLIC KEY-----\n";
    forms["base64 of PKCS#1"] = base64(pkcs1);
  }
  return forms;
}

template <typename Call>
std::string outcome(const Call& call) {
  try {
    call();
  } catch (const std::runtime_error& error) {
    return error.what();
  }
  return "accepted";
}

class KeyForms : public ::testing::Test {
 protected:
  KeyForms() {
    std::string name = std::filesystem::temp_directory_path() / "inkmesh-forms-XXXXXX";
    folder_ = mkdtemp(name.data());
  }
  ~KeyForms() override {
    std::filesystem::remove_all(folder_);
  }

  std::string file(const std::string& contents, const char* name = "key") const {
    std::string path = folder_ / name;
    std::ofstream(path) << contents;
    chmod(path.c_str(), 0600);
    return path;
  }
  TokenChecker checker(TokenAlgorithm algorithm, const std::string& contents) const {
    AuthSettings settings;
    settings.keys = {{"k1", algorithm, file(contents)}};
    return TokenChecker(settings);
  }
  /// Why the file or the token is refused, or "accepted".
  std::string verdict(TokenAlgorithm algorithm, const std::string& contents, const std::string& token = "") const {
    return outcome([&] {
      const auto checked = checker(algorithm, contents).check(token, kNow);
      if (const auto* reason = std::get_if<std::string>(&checked)) throw std::runtime_error(*reason);
    });
  }
  std::string tls_verdict(const std::string& certificate, const std::string& key) const {
    return outcome([&] { client_context({file(certificate, "certificate"), file(key)}); });
  }

  const Pair ec = curve();

 private:
  std::filesystem::path folder_;
};

TEST_F(KeyForms, APublicKeyIsTakenInEachFormAndIsNeverASecret) {
  for (const Pair* pair : {&rsa(), &ec}) {
    const std::string token = pair->token("k1");
    for (const auto& [name, form] : public_forms(*pair)) {
      SCOPED_TRACE(name);
      EXPECT_EQ(verdict(pair->algorithm(), form, token), "accepted");
      EXPECT_THAT(verdict(TokenAlgorithm::hs256, form), HasSubstr("a public key is no secret"));
      EXPECT_THAT(outcome([&contents = form] { signing_key(contents); }),
                  HasSubstr("expected a secret or a private key"));
      EXPECT_EQ(ERR_peek_error(), 0U);
    }
  }
}

TEST_F(KeyForms, APublicKeyInAnotherFormIsRefusedAndIsNoSecret) {
  for (const Pair* pair : {&rsa(), &ec}) {
    const std::string der = pair->public_der();
    const std::string bare = pair->is_rsa ? der.substr(24) : der.substr(der.size() - 65);  // PKCS#1, or the point
    for (const std::string& form : {"PUBLIC_KEY='" + base64(der) + "'\n", "KEY=" + base64(bare),
                                    "Public key\n" + replaced(base64(pair->is_rsa ? bare : der), ".{64}", "$&\n"),
                                    "Public key\n" + base64(der), pair->public_pem().substr(1), hex(der), hex(bare),
                                    "<X509Certificate>" + base64(pair->certificate_der()) + "</X509Certificate>"}) {
      EXPECT_THAT(verdict(pair->algorithm(), form), HasSubstr("neither a key nor a certificate")) << form;
      for (const std::string& saved : {form, utf16(form), base64(form)}) {
        EXPECT_THAT(verdict(TokenAlgorithm::hs256, saved), HasSubstr("a public key is no secret")) << form;
        EXPECT_THAT(outcome([&] { signing_key(saved); }), HasSubstr("expected a secret or a private key")) << form;
      }
    }
  }
}

TEST_F(KeyForms, APublicKeyThatCannotBeUsedIsNamedAndIsNoSecret) {
  const std::string other = "neither a key nor a certificate in PEM, DER or valid JSON";
  const std::string ssh = "AAAAB3NzaC1yc2EAAAADAQABAAABAQC7vbqajDhA";
  const std::string jwks = R"({"keys":[)" + rsa().jwk() + "]}";
  const Pair small(EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{1024}));
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"ssh-rsa " + ssh + " ann@host\n", other},
      {"---- BEGIN SSH2 PUBLIC KEY ----\n" + ssh + "\n---- END SSH2 PUBLIC KEY ----\n", other},
      {"<RSAKeyValue><Modulus>" + rsa().number("n") + "</Modulus></RSAKeyValue>", other},
      {"key: \"" + NodeKey::generate().public_text() + "\"\n", other},
      {base64(rsa().public_der()).substr(0, 101), other},
      {rsa().public_pem().substr(0, 200), "cut off"},
      {"Public-Key: (2048 bit)\nModulus:\n    00:bb:bd:ba:9a:8c:38:40\n", other},
      {R"({"a": )" + in_quotes(rsa().certificate_pem()) + ",}", other},
      {"[" + ec.jwk() + R"(,{"kty":"RSA"}])", "also has a JSON Web Key that"},
      {jwks.substr(0, 200), other},
      {replaced(jwks, "kty", "type"), other},
      {replaced(ec.jwk(), "kty", "type"), other},
      {replaced(jwks, "\"", "'"), other},
      {replaced(jwks, "\"e\"", "\"f\""), "field that is missing"},
      {R"({"kty":"OKP","crv":"Ed25519","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"})", "neither RSA nor EC"},
      {R"({"issuer":"https://id.example.org","jwks_uri":"https://id.example.org/certs"})", other},
      {rsa().jwk(R"(,"alg":"PS256")"), "RSA key for PS256"},
      {small.jwk(), "found a 1024-bit RSA key"},
      {base64(curve("P-384").public_der()), "found a 384-bit EC key"},
      {ec.jwk(), "Write algorithm: ES256"}};
  for (const auto& [contents, cause] : cases) {
    EXPECT_THAT(verdict(TokenAlgorithm::rs256, contents), HasSubstr(cause));
    EXPECT_THAT(verdict(TokenAlgorithm::hs256, contents), HasSubstr("a public key is no secret")) << cause;
  }
  EXPECT_THAT(verdict(TokenAlgorithm::rs256, std::string(64, 'a')), HasSubstr("neither a key nor a certificate"));
}

TEST_F(KeyForms, OnlyP256IsACurveForES256) {
  for (const char* name : {"secp256k1", "brainpoolP256r1", "secp384r1"}) {
    const Pair other = curve(name);
    const std::string found = std::string("on the curve ") + name;
    for (const std::string& form : {other.public_pem(), other.public_der(), other.certificate_pem()})
      EXPECT_THAT(verdict(TokenAlgorithm::es256, form), HasSubstr(found));
    EXPECT_THAT([&] { other.token(); }, testing::ThrowsMessage<std::runtime_error>(HasSubstr(found)));
    EXPECT_EQ(verdict(TokenAlgorithm::es256, other.public_pem() + ec.public_pem(), ec.token()), "accepted");
  }
  // The curve's generator. jwk() drops leading zeros, which only keys on P-256 may lack.
  const std::string koblitz = R"({"kty":"EC","crv":"secp256k1","x":"eb5mfvncu6xVoGKVzocLBwKb_NstzijZWfKBWxb4F5g",)"
                              R"("y":"SDradyajxGVdpPv8DhEIqP0XtEimhVQZnEfQj_sQ1Lg"})";
  EXPECT_THAT(verdict(TokenAlgorithm::es256, koblitz), HasSubstr("on the curve secp256k1"));
  EXPECT_EQ(verdict(TokenAlgorithm::es256, R"({"keys":[)" + koblitz + "," + ec.jwk() + "]}", ec.token()), "accepted");

  const Pair spelled_out = curve();
  ASSERT_EQ(EVP_PKEY_set_utf8_string_param(spelled_out.key.get(), "encoding", "explicit"), 1);
  ASSERT_GT(spelled_out.public_der().size(), ec.public_der().size());
  EXPECT_EQ(verdict(TokenAlgorithm::es256, spelled_out.public_pem(), spelled_out.token()), "accepted");
}

TEST_F(KeyForms, TheKeysOfASetAreChosenByTheirIdsAndPurposes) {
  const Pair second = curve();
  const Pair for_encryption = curve();
  const std::string jwks = R"({"keys":[)" + for_encryption.jwk(R"(,"kid":"c","use":"enc")") + "," + rsa().jwk() + "," +
                           ec.jwk(R"(,"kid":"a")") + R"(,{"kty":"OKP"},)" + second.jwk(R"(,"kid":"b","alg":"ES256")") +
                           "]}";
  const std::string firebase =
      R"({"a":)" + in_quotes(ec.certificate_pem()) + R"(,"b":)" + in_quotes(second.certificate_pem()) + "}";
  for (const std::string& set : {jwks, firebase}) {
    for (const std::string& token : {ec.token("a"), second.token("b"), second.token(), second.token("k1")})
      EXPECT_EQ(verdict(TokenAlgorithm::es256, set, token), "accepted");
    EXPECT_THAT(verdict(TokenAlgorithm::es256, set, ec.token("b")), HasSubstr("signature does not fit"));
    EXPECT_THAT(verdict(TokenAlgorithm::es256, set, for_encryption.token()), HasSubstr("signature does not fit"));
    EXPECT_THAT(verdict(TokenAlgorithm::es256, set, rsa().token()), HasSubstr("no RS256 key"));
  }
  const auto token = std::get<TokenPtr>(checker(TokenAlgorithm::es256, jwks).check(ec.token("a"), kNow));
  EXPECT_EQ(checker(TokenAlgorithm::es256, ec.jwk()).refusal(*token, kNow), nullptr) << "another key has left the set";
  EXPECT_NE(checker(TokenAlgorithm::es256, second.jwk()).refusal(*token, kNow), nullptr);
}

/// One key in the shapes of several producers. Each has the kid `a`.
Forms as_published(const Pair& pair) {
  const std::string algorithm = R"(,"alg":")" + std::string(name_of(pair.algorithm())) + '"';
  const std::string chain = R"(,"x5c":[")" + base64(pair.certificate_der()) + R"("],"x5t":"bm8")";
  const std::string unset = R"(,"d":null,"dp":null,"k":null,"oth":null,"x5c":[],"x5t":null,"additionalData":{})";
  std::string pascal_case = pair.jwk(R"(,"kid":"a","use":"sig","KeyOps":[],"HasPrivateKey":false)" + algorithm + unset);
  for (std::size_t at = 0; (at = pascal_case.find("\":", at)) != std::string::npos; ++at) {
    char& first = pascal_case[pascal_case.rfind('"', at - 1) + 1];
    first = static_cast<char>(std::toupper(first));
  }
  return {{".NET", pair.jwk(R"(,"kid":"a","use":"sig","key_ops":[],"oth":[],"x5c":[])" + algorithm)},
          {".NET, indented and without use", pair.jwk(",\"kid\":\"a\",\"key_ops\": [\r\n  ]" + unset)},
          {"ASP.NET", pair.jwk(R"(,"kid":"a","keyId":"a","keyOps":[],"keySize":2048,"hasPrivateKey":false)" + unset)},
          {".NET with the names of its properties", pascal_case},
          {"Go without omitempty", pair.jwk(R"(,"kid":"a","use":"","alg":"","d":"","k":"","key_ops":null,"x5c":null)")},
          {"Keycloak, Auth0", pair.jwk(R"(,"kid":"a","use":"sig","x5t#S256":"bm8")" + algorithm + chain)},
          {"Entra ID", pair.jwk(R"(,"kid":"a","use":"sig","issuer":"https://id.example.org/{tenantid}/v2.0")" + chain)},
          {"Azure Key Vault", replaced(pair.jwk(R"(,"kid":"a","keyOps":["encrypt","sign","verify"],"d":null)"),
                                       R"re("kty":"(\w+))re", R"("kty":"$1-HSM)")},
          {"WebCrypto", pair.jwk(R"(,"kid":"a","ext":true,"key_ops":["verify"])" + algorithm)},
          {"WebCrypto, generated only for signing", pair.jwk(R"(,"kid":"a","ext":true,"key_ops":[])" + algorithm)},
          {"another member with a similar name", pair.jwk(R"(,"kid":"a","KID":"b","Kty":"other")")}};
}

TEST_F(KeyForms, ASetIsReadAsItsProducerWritesIt) {
  for (const Pair* pair : std::vector<const Pair*>{&rsa(), &ec}) {
    for (const auto& [producer, jwk] : as_published(*pair)) {
      const std::string set = R"({"keys":[)" + jwk + "]}";
      ASSERT_EQ(verdict(pair->algorithm(), set, pair->token("a")), "accepted") << producer;
      EXPECT_EQ(checking_keys(pair->algorithm(), set).keys.at(0).id, "a") << producer;
      EXPECT_THAT(verdict(TokenAlgorithm::hs256, set, ec.token()), HasSubstr("a public key is no secret")) << producer;
    }
  }
  for (const char* purpose : {R"(,"use":"enc","key_ops":[])", R"(,"use":"sig","key_ops":["encrypt"])",
                              R"(,"Use":"enc")", R"(,"keyOps":["wrapKey"])"})
    EXPECT_THAT(verdict(TokenAlgorithm::es256, ec.jwk(purpose), ec.token()), HasSubstr("for encryption")) << purpose;
  EXPECT_THAT(verdict(TokenAlgorithm::es256, replaced(ec.private_jwk(), "\"d\"", "\"D\""), ec.token()),
              HasSubstr("nodes must not have the private one"));
}

TEST_F(KeyForms, NeitherAnIssuerNorAKeyInACommentSignsTokens) {
  const Pair other = curve();
  const std::string x5c =
      ec.jwk(R"(,"x5c":[")" + base64(ec.certificate_der()) + R"(",")" + base64(other.certificate_der()) + R"("])");
  for (const std::string& contents :
       {ec.certificate_pem() + other.certificate_pem(), other.certificate_pem() + ec.public_pem(), x5c,
        "# " + replaced(other.public_pem(), "\n", " ") + "\n" + ec.public_pem()}) {
    EXPECT_EQ(verdict(TokenAlgorithm::es256, contents, ec.token()), "accepted");
    EXPECT_THAT(verdict(TokenAlgorithm::es256, contents, other.token()), HasSubstr("signature does not fit"));
  }
}

TEST_F(KeyForms, APrivateKeySignsInEachFormAndIsNotForNodes) {
  for (const Pair* pair : {&rsa(), &ec}) {
    Forms forms = as_saved(pair->private_pem());
    EXPECT_EQ(signing_key(forms.extract("base64 of PEM").mapped()).signature.algorithm(), TokenAlgorithm::hs256);
    forms.insert(
        {{"DER", pair->private_der()},
         {"JWK", pair->private_jwk()},
         {"service account", R"({"type":"service_account","private_key":)" + in_quotes(pair->private_pem()) + "}"}});
    for (const auto& [name, form] : forms) {
      const std::string token = sign_token(kClaims, signing_key(form).signature, "");
      EXPECT_EQ(verdict(pair->algorithm(), pair->public_pem(), token), "accepted") << name;
      EXPECT_THAT(verdict(pair->algorithm(), form), HasSubstr("must not have the private one")) << name;
      EXPECT_THAT(verdict(TokenAlgorithm::hs256, form), HasSubstr("expected a secret")) << name;
    }
  }
  EXPECT_EQ(signing_key(ec.private_jwk()).id, "own");
  EXPECT_THAT(outcome([&] { signing_key(ec.private_pem(EVP_aes_128_cbc())); }),
              HasSubstr("BEGIN ENCRYPTED PRIVATE KEY"));
}

TEST_F(KeyForms, SecretsOfEarlierReleasesKeepTheirBytes) {
  const std::string text(32, 's');
  std::vector<std::string> secrets = {kMark + text,
                                      utf16("sixteen letters!"),
                                      ' ' + text + ' ',
                                      '"' + text + '"',
                                      text + "\nsecond line",
                                      R"({"secret":")" + text + R"("})",
                                      "MII" + text + text,
                                      "ed25519:" + base64(text + text),
                                      base64(rsa().private_der()),
                                      base64(rsa().private_der()).substr(0, 64)};
  for (int n = 0; n < 20; ++n) {
    std::string bytes(48, '\0');
    RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(bytes.size()));
    bytes.front() = '\x30';  // as DER begins
    secrets.insert(secrets.end(), {bytes + 'x', hex(bytes), base64(bytes)});
  }
  for (const std::string& secret : secrets)
    EXPECT_EQ(verdict(TokenAlgorithm::hs256, secret + "\r\n", sign_token(kClaims, SignatureKey(secret), "")),
              "accepted")
        << hex(secret);
}

TEST_F(KeyForms, ASecretAlsoCountsWithoutWhatAShellHasAdded) {
  const std::string secret = "0123456789abcdef0123456789abcdef";
  const std::string token = sign_token(kClaims, SignatureKey(secret), "k1");
  for (const std::string& contents : {kMark + secret + "\r\n", utf16(secret + "\r\n"), '"' + secret + "\" \r\n",
                                      R"({"kty":"oct","k":")" + base64url(secret) + R"("})"}) {
    EXPECT_EQ(verdict(TokenAlgorithm::hs256, contents, token), "accepted") << contents;
  }
  const std::string weak = "sixteen letters!";
  EXPECT_THAT(verdict(TokenAlgorithm::hs256, utf16(weak), sign_token(kClaims, SignatureKey(weak), "")),
              HasSubstr("at least 32 bytes"));
}

TEST_F(KeyForms, MistakesAroundATokenAreNamed) {
  const std::string token = ec.token();
  const Forms causes = {{"Bearer " + token, "word Bearer"},
                        {'"' + token + '"', "quotes"},
                        {"b'" + token + "'", "quotes"},
                        {token + "\r\n", "line breaks"},
                        {kMark + token, "byte order mark"},
                        {"token=" + token, "text before"},
                        {R"({"access_token":")" + token + R"("})", "JSON. Send only"},
                        {"[object Promise]", "an object as text"},
                        {token + "==", "without padding"},
                        {token + ".YQ.YQ", "encrypted"},
                        {token.substr(0, 60), "cut off"}};
  for (const auto& [text, cause] : causes)
    EXPECT_THAT(verdict(TokenAlgorithm::es256, ec.public_pem(), text), HasSubstr(cause));
}

TEST_F(KeyForms, TlsTakesItsFilesInEachForm) {
  const Forms keys = as_saved(ec.private_pem());
  for (const auto& [name, chain] : as_saved(ec.certificate_pem() + rsa().certificate_pem())) {
    EXPECT_EQ(tls_verdict(chain, keys.at(name)), "accepted") << name;
    EXPECT_EQ(parse_key_file(chain).certificates.size(), 2U) << name;
  }
  EXPECT_EQ(tls_verdict(ec.certificate_der(), ec.private_der()), "accepted");
  const std::string both = ec.private_pem() + ec.certificate_pem();
  EXPECT_EQ(tls_verdict(both, both), "accepted");
}

TEST_F(KeyForms, TlsNamesWhatItFindsInsteadOfItsFiles) {
  const std::string certificate = ec.certificate_pem();
  const std::string key = ec.private_pem();
  const std::string archive = written([this](BIO* out) {
    PKCS12* const made = PKCS12_create("secret", "a", ec.key.get(), ec.certificate.get(), nullptr, 0, 0, 1, 1, 0);
    i2d_PKCS12_bio(out, made);
    PKCS12_free(made);
  });
  const std::string request = written([this](BIO* out) {
    X509_REQ* const made = X509_to_X509_REQ(ec.certificate.get(), ec.key.get(), EVP_sha256());
    PEM_write_bio_X509_REQ(out, made);
    X509_REQ_free(made);
  });
  EXPECT_THAT(tls_verdict(key, certificate), HasSubstr("found a private key"));
  EXPECT_THAT(tls_verdict(archive, archive), HasSubstr("such as PKCS#12"));
  EXPECT_THAT(outcome([&] { signing_key(archive); }), HasSubstr("such as PKCS#12"));
  EXPECT_THAT(tls_verdict(request, key), HasSubstr("BEGIN CERTIFICATE REQUEST"));
  EXPECT_THAT(tls_verdict(certificate + certificate.substr(0, 100), key), HasSubstr("cut off"));
  EXPECT_THAT(tls_verdict(rsa().certificate_pem() + certificate, key), HasSubstr("own certificate first"));
  EXPECT_THAT(tls_verdict(certificate, ec.private_pem(EVP_aes_128_cbc())), HasSubstr("BEGIN ENCRYPTED PRIVATE KEY"));
}

TEST_F(KeyForms, EachAuthorityOfABundleCountsUnlessItIsRejected) {
  const auto trust_in_last = [this](const std::string& bundle) {
    WebhookSettings hook;
    hook.secret_file = file("whsec_" + std::string(32, 'A'));
    hook.ca_file = file(bundle, "bundle");
    return outcome([&] {
      const WebhookKeys keys = load_webhook_keys(hook);
      const std::unique_ptr<X509_STORE_CTX, Freed<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
      const KeyFile shown = parse_key_file(ec.certificate_pem());
      X509_STORE_CTX_init(check.get(), keys.authorities.get(), shown.certificates.at(0).get(), nullptr);
      X509_STORE_CTX_set_default(check.get(), "ssl_server");
      if (X509_verify_cert(check.get()) != 1)
        throw std::runtime_error(X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get())));
    });
  };
  std::string bundle;
  for (int n = 0; n < 150; ++n)
    bundle += "# An authority\n" + rsa().certificate_pem();
  bundle += ec.certificate_pem();
  bundle.resize(std::size_t{1} << 20, '\n');
  EXPECT_EQ(trust_in_last(bundle), "accepted");
  EXPECT_THAT(trust_in_last(bundle + "\n"), HasSubstr("at most 1 MiB"));
  EXPECT_EQ(trust_in_last(rsa().certificate_der() + ec.certificate_der()), "accepted");
  EXPECT_THAT(trust_in_last(ec.certificate_pem() + bundle.substr(0, 200)), HasSubstr("cut off"));
  X509_add1_reject_object(ec.certificate.get(), OBJ_nid2obj(NID_server_auth));
  EXPECT_EQ(trust_in_last(written([this](BIO* out) { PEM_write_bio_X509_AUX(out, ec.certificate.get()); })),
            "certificate rejected");
}

TEST_F(KeyForms, NoKeyForTokensIsLeftOutSilently) {
  const std::string other = curve().public_pem();
  std::string others;
  for (int n = 0; n < 99; ++n)
    others += other;
  const auto with = [this](const std::string& contents) {
    return verdict(TokenAlgorithm::es256, contents, ec.token());
  };
  EXPECT_EQ(with(others + ec.public_pem()), "accepted");
  EXPECT_EQ(with(ec.public_pem() + others + other), "accepted");
  EXPECT_THAT(with(others + other + ec.public_pem()), HasSubstr("does not fit"));
  EXPECT_EQ(with(ec.public_pem() + other.substr(0, 100)), "accepted");
  const auto warnings = [](const std::string& contents) {
    return checking_keys(TokenAlgorithm::es256, contents).warnings;
  };
  EXPECT_THAT(warnings(others + other), ::testing::IsEmpty());
  EXPECT_THAT(warnings(others + other + other), ::testing::ElementsAre(HasSubstr("it has 101 keys")));
  EXPECT_THAT(warnings(other + other.substr(0, 100)), ::testing::ElementsAre(HasSubstr("cut off")));

  std::string jwks = R"({"keys":[)";
  for (int n = 0; n < 100; ++n)
    jwks += curve().jwk(R"(,"kid":"other")") + ',';
  jwks += ec.jwk(R"(,"kid":"last")") + "]}";
  EXPECT_EQ(verdict(TokenAlgorithm::es256, jwks, ec.token("last")), "accepted");
  EXPECT_EQ(with(ec.jwk(R"(,"key_ops":null,"x5c":null,"d":null,"alg":null,"use":null)")), "accepted");
}

TEST_F(KeyForms, ASecretInPlaceOfItsFileIsNotRepeated) {
  const std::string base64_secret = "q8Zr/0Lx1mN4tYb7/Kc2Vd9Hs5Wf3Gj6/PaEuRiOoT0";
  for (const std::string& secret :
       {hex(std::string(32, 'x')), base64_secret, "/" + base64_secret + "=", ec.private_pem(), ec.private_jwk()})
    EXPECT_THAT(outcome([&] { read_secret(secret); }), ::testing::StartsWith("a file whose name looks like a secret"));
  for (const char* path :
       {"secret", "/run/credentials/Inkmesh2/the_token_secret", "a-long-name-for-the-file-of-Team-7.secret"})
    EXPECT_EQ(shown_path(path), path);
}

TEST_F(KeyForms, ANodeTakesItsKeyInEachForm) {
  const NodeKey key = NodeKey::generate();
  const std::string pem =
      written([&](BIO* out) { PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr); });
  for (const auto& [name, form] : as_saved(pem))
    EXPECT_EQ(NodeKey::load(file(form)).public_text(), key.public_text()) << name;
  const auto why = [this](const std::string& contents) { return outcome([&] { NodeKey::load(file(contents)); }); };
  EXPECT_THAT(why(key.public_text()), HasSubstr("expected a private key as inkmesh keygen writes it"));
  EXPECT_THAT(why(ec.private_pem()), HasSubstr("found a 256-bit EC key"));
  EXPECT_THAT(why("-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaC1rZXktdjEA\n-----END OPENSSH PRIVATE KEY-----\n"),
              HasSubstr("BEGIN OPENSSH PRIVATE KEY"));
}

}  // namespace
}  // namespace inkmesh::access::key_forms_test
