#include "access/jws.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <stdexcept>
#include <utility>

#include <openssl/crypto.h>
#include <openssl/ecdsa.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "access/encoding.h"
#include "base/text.h"

namespace inkmesh::access {
namespace {

constexpr std::array<std::string_view, 3> kAlgorithms = {"HS256", "ES256", "RS256"};

/// Of one of the two numbers in an ES256 signature.
constexpr std::size_t kNumberBytes = 32;

using EcdsaPtr = std::unique_ptr<ECDSA_SIG, Freed<ECDSA_SIG_free>>;

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* bytes_of(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

std::optional<std::string> decoded(std::string_view text) {
  return text.find_first_of("+/=") == std::string_view::npos ? decode_any_base64(text) : std::nullopt;
}

std::string hs256(const std::string& secret, std::string_view text) {
  std::string code(SHA256_DIGEST_LENGTH, '\0');
  HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()), bytes_of(text), text.size(), bytes_of(code),
       nullptr);
  return code;
}

/// OpenSSL writes ECDSA signatures in DER, JSON Web Signatures as two numbers (RFC 7518, section 3.4).
std::string der_of(std::string_view numbers) {
  const EcdsaPtr signature(ECDSA_SIG_new());
  ECDSA_SIG_set0(signature.get(), BN_bin2bn(bytes_of(numbers), kNumberBytes, nullptr),
                 BN_bin2bn(bytes_of(numbers) + kNumberBytes, kNumberBytes, nullptr));
  std::string der(static_cast<std::size_t>(i2d_ECDSA_SIG(signature.get(), nullptr)), '\0');
  unsigned char* at = bytes_of(der);
  i2d_ECDSA_SIG(signature.get(), &at);
  return der;
}

std::string numbers_of(const std::string& der) {
  const unsigned char* at = bytes_of(std::string_view(der));
  const EcdsaPtr signature(d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(der.size())));
  std::string numbers(2 * kNumberBytes, '\0');
  BN_bn2binpad(ECDSA_SIG_get0_r(signature.get()), bytes_of(numbers), kNumberBytes);
  BN_bn2binpad(ECDSA_SIG_get0_s(signature.get()), bytes_of(numbers) + kNumberBytes, kNumberBytes);
  return numbers;
}

std::string public_der(const EVP_PKEY* key) {
  std::string der(static_cast<std::size_t>(std::max(i2d_PUBKEY(key, nullptr), 0)), '\0');
  unsigned char* at = bytes_of(der);
  if (!der.empty()) i2d_PUBKEY(key, &at);
  return der;
}

}  // namespace

std::string_view name_of(TokenAlgorithm algorithm) {
  return kAlgorithms[static_cast<std::size_t>(algorithm)];
}

std::string secret_in(const std::string& file_contents) {
  const std::size_t end = file_contents.find_last_not_of("\r\n");
  return end == std::string::npos ? std::string() : file_contents.substr(0, end + 1);
}

std::string_view why_no_jws(std::string_view text) {
  if (text.empty()) return "it is empty";
  if (text == "undefined" || text == "null" || text == "None" || starts_with(text, "[object ")) {
    return "the app has sent a missing value or an object as text";
  }
  if (starts_with(text, "Bearer ") || starts_with(text, "bearer ")) return "remove the word Bearer before it";
  if (starts_with(text, "{")) return "it is JSON. Send only the field that has the token";
  if (starts_with(text, "\"") || starts_with(text, "'") || starts_with(text, "b'"))
    return "remove the quotes around it";
  if (text.find("eyJ") == std::string_view::npos) return {};  // the base64 of {"
  if (starts_with(text, "\xEF\xBB\xBF")) return "remove the byte order mark before it";
  if (text.find_first_of(" \t\r\n") != std::string_view::npos) return "remove the spaces and line breaks from it";
  if (!starts_with(text, "eyJ")) return "remove the text before eyJ";
  const auto dots = std::count(text.begin(), text.end(), '.');
  if (dots == 4) return "it is encrypted (JWE). Let the issuer only sign it";
  if (text.find_first_of("+/=") != std::string_view::npos) return "its parts must be base64url without padding";
  return dots < 2 ? "it is cut off" : "it is damaged or cut off";
}

std::optional<Jws> parse_jws(std::string_view text) {
  const std::size_t first = text.find('.');
  if (first == std::string_view::npos) return std::nullopt;
  const std::size_t second = text.find('.', first + 1);
  if (second == std::string_view::npos) return std::nullopt;
  auto header = decoded(text.substr(0, first));
  auto payload = decoded(text.substr(first + 1, second - first - 1));
  auto signature = decoded(text.substr(second + 1));
  if (!header || !payload || !signature) return std::nullopt;
  return Jws{std::move(*header), std::move(*payload), std::move(*signature), text.substr(0, second)};
}

SignatureKey::SignatureKey(std::string secret) : algorithm_(TokenAlgorithm::hs256), secret_(std::move(secret)) {}

SignatureKey::SignatureKey(TokenAlgorithm algorithm, KeyPtr key) : algorithm_(algorithm), key_(std::move(key)) {}

std::uint64_t SignatureKey::hash() const {
  return std::hash<std::string>{}(key_ ? public_der(key_.get()) : secret_);
}

std::string SignatureKey::fingerprint() const {
  // No token has this text as its signed part, because it is not base64url.
  return sha256(key_ ? public_der(key_.get()) : hs256(secret_, "inkmesh key fingerprint"));
}

bool SignatureKey::fits(const Jws& jws) const {
  if (algorithm_ == TokenAlgorithm::hs256) {
    const std::string expected = hs256(secret_, jws.signed_text);
    return jws.signature.size() == expected.size() &&
           CRYPTO_memcmp(jws.signature.data(), expected.data(), expected.size()) == 0;
  }
  const bool is_curve = algorithm_ == TokenAlgorithm::es256;
  if (is_curve && jws.signature.size() != 2 * kNumberBytes) return false;
  const OwnErrors none_left;
  const std::string signature = is_curve ? der_of(jws.signature) : jws.signature;
  const DigestPtr digest(EVP_MD_CTX_new());
  return EVP_DigestVerifyInit(digest.get(), nullptr, EVP_sha256(), nullptr, key_.get()) == 1 &&
         EVP_DigestVerify(digest.get(), bytes_of(std::string_view(signature)), signature.size(),
                          bytes_of(jws.signed_text), jws.signed_text.size()) == 1;
}

std::string SignatureKey::sign(std::string_view header, std::string_view payload) const {
  std::string text = base64_url(header) + '.' + base64_url(payload);
  if (algorithm_ == TokenAlgorithm::hs256) return text + '.' + base64_url(hs256(secret_, text));
  const OwnErrors none_left;
  const DigestPtr digest(EVP_MD_CTX_new());
  std::size_t size = static_cast<std::size_t>(EVP_PKEY_get_size(key_.get()));
  std::string signature(size, '\0');
  if (EVP_DigestSignInit(digest.get(), nullptr, EVP_sha256(), nullptr, key_.get()) != 1 ||
      EVP_DigestSign(digest.get(), bytes_of(signature), &size, bytes_of(std::string_view(text)), text.size()) != 1) {
    throw std::runtime_error("the token cannot be signed: expected a private key: " + openssl_error());
  }
  signature.resize(size);
  return text + '.' + base64_url(algorithm_ == TokenAlgorithm::es256 ? numbers_of(signature) : signature);
}

}  // namespace inkmesh::access
