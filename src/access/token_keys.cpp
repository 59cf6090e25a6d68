#include "access/token_keys.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <stdexcept>
#include <utility>

#include "access/encoding.h"
#include "access/key_file.h"
#include "base/unicode_text.h"

namespace inkmesh::access {
namespace {

constexpr std::size_t kSecretBytesMin = 32;
/// The public keys of one file with which a token without a kid is checked.
constexpr std::size_t kTriedKeysMax = 100;

/// Nothing if tokens cannot use the key.
std::optional<TokenAlgorithm> algorithm_of(const FoundKey& found) {
  const int kind = EVP_PKEY_get_id(found.key.get());
  const int bits = EVP_PKEY_get_bits(found.key.get());
  if (!(kind == EVP_PKEY_EC && curve_of(found.key.get()) == "prime256v1") && !(kind == EVP_PKEY_RSA && bits >= 2048))
    return std::nullopt;
  const TokenAlgorithm algorithm = kind == EVP_PKEY_EC ? TokenAlgorithm::es256 : TokenAlgorithm::rs256;
  return found.algorithm.empty() || found.algorithm == name_of(algorithm) ? std::optional(algorithm) : std::nullopt;
}

std::runtime_error unsuitable(const FoundKey& found) {
  constexpr std::size_t shown_bytes_max = 20;
  const std::string purpose = found.algorithm.empty() ? "" : " for " + found.algorithm.substr(0, shown_bytes_max);
  return std::runtime_error(
      "expected a key of the curve P-256 (ES256), or an RSA key of at least 2048 bits (RS256), found " +
      describe(found.key.get()) + purpose);
}

/// The remedy for public keys that do not suit the configured algorithm.
std::runtime_error other_algorithm(const std::vector<FoundKey>& keys, TokenAlgorithm configured) {
  const auto usable = std::find_if(keys.begin(), keys.end(), [](const FoundKey& key) { return algorithm_of(key); });
  if (usable == keys.end()) return unsuitable(keys.front());
  const std::string name(name_of(*algorithm_of(*usable)));
  return std::runtime_error("this key is for " + name + ", and not for " + std::string(name_of(configured)) +
                            ". Write algorithm: " + name + ", and name the file as public_key_file");
}

/// False for a file with a key pair or a part of one. One line of base64 is a secret even if it has a private key.
bool is_secret(const std::string& contents, const KeyFile& file) {
  if (!file.private_keys.empty()) return decode_any_base64(secret_in(contents)).has_value();
  return !file.secrets.empty() || (file.public_keys.empty() && file.unusable.empty() && !resembles_key(contents));
}

/// The bytes of the file without its line break come first. A back end may also have the same text without the byte order
/// mark, UTF-16, spaces and quotes that a shell has added, or the secret inside a JWK.
std::vector<std::string> secrets_in(const std::string& contents, const KeyFile& file) {
  std::vector<std::string> secrets = {secret_in(contents)};
  std::string text = as_utf8(contents);
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  text.erase(0, text.find_first_not_of(" \t\r\n"));
  const bool is_ascii = std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; });
  const bool is_utf16_text = is_ascii && contents.find('\0') != std::string::npos;
  if ((is_utf16_text ? text : secrets.front()).size() < kSecretBytesMin) {
    throw std::runtime_error("a secret needs at least 32 bytes. Make one with: openssl rand -hex 32");
  }
  const bool is_quoted =
      text.size() > 2 && text.front() == text.back() && (text.front() == '"' || text.front() == '\'');
  std::vector<std::string> others = file.secrets;
  if (is_ascii) others.push_back(text);
  if (is_ascii && is_quoted) others.push_back(text.substr(1, text.size() - 2));
  for (std::string& other : others) {
    if (other.size() >= kSecretBytesMin && other != secrets.front()) secrets.push_back(std::move(other));
  }
  return secrets;
}

std::vector<TokenKey> checking_secrets(const std::string& contents, const KeyFile& file) {
  if (!is_secret(contents, file)) {
    if (!file.private_keys.empty())
      throw std::runtime_error("expected a secret, which openssl rand -hex 32 makes, found a private key");
    const std::string remedy =
        file.public_keys.empty()
            ? "this file looks like a key or a certificate. Make a secret with: openssl rand -hex 32"
            : other_algorithm(file.public_keys, TokenAlgorithm::hs256).what();
    throw std::runtime_error("a public key is no secret, because everybody could sign tokens with it: " + remedy);
  }
  std::vector<TokenKey> keys;
  for (std::string& secret : secrets_in(contents, file))
    keys.push_back({SignatureKey(std::move(secret)), {}});
  return keys;
}

}  // namespace

CheckingKeys checking_keys(TokenAlgorithm algorithm, const std::string& contents) {
  KeyFile file = parse_key_file(contents);
  if (algorithm == TokenAlgorithm::hs256) return {checking_secrets(contents, file)};
  if (!file.private_keys.empty() || contents.find("PRIVATE KEY") != std::string::npos) {
    throw std::runtime_error(
        "expected a public key: nodes must not have the private one. From PEM or DER, openssl pkey -pubout -in FILE "
        "prints it");
  }
  if (!file.secrets.empty())
    throw std::runtime_error("expected only public keys, found a secret for HS256. Put it in a file of its own");
  if (file.public_keys.empty()) {
    throw std::runtime_error("expected a public key or a certificate, found " + file.description());
  }
  CheckingKeys usable;
  for (FoundKey& found : file.public_keys) {
    if (algorithm_of(found) != algorithm) continue;
    const bool needs_id = usable.keys.size() >= kTriedKeysMax;
    usable.keys.push_back({SignatureKey(algorithm, std::move(found.key)), found.id, needs_id});
  }
  if (usable.keys.empty()) {
    const std::string more = file.unusable.empty() ? "" : ". The file also has " + file.unusable;
    throw std::runtime_error(other_algorithm(file.public_keys, algorithm).what() + more);
  }
  if (!file.unusable.empty()) usable.warnings.push_back("its usable keys count, but it also has " + file.unusable);
  if (usable.keys.size() > kTriedKeysMax) {
    usable.warnings.push_back("it has " + std::to_string(usable.keys.size()) + " keys, and those after the first " +
                              std::to_string(kTriedKeysMax) +
                              " accept only tokens with the kid that the file gives them");
  }
  return usable;
}

TokenKey signing_key(const std::string& contents) {
  KeyFile file = parse_key_file(contents);
  if (is_secret(contents, file)) return {SignatureKey(std::move(secrets_in(contents, file).front())), {}};
  for (FoundKey& found : file.private_keys) {
    if (const auto algorithm = algorithm_of(found)) return {SignatureKey(*algorithm, std::move(found.key)), found.id};
  }
  if (!file.private_keys.empty()) throw unsuitable(file.private_keys.front());
  throw std::runtime_error("expected a secret or a private key, found " + file.description());
}

}  // namespace inkmesh::access
