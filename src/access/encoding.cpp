#include "access/encoding.h"

#include <algorithm>
#include <array>
#include <new>
#include <utility>

#include <openssl/evp.h>
#include <openssl/sha.h>

#include "base/hex.h"

namespace inkmesh::access {

Sha256::Sha256() : digest_(EVP_MD_CTX_new()) {
  if (digest_ == nullptr || EVP_DigestInit_ex(digest_.get(), EVP_sha256(), nullptr) != 1) throw std::bad_alloc();
}

void Sha256::add(std::string_view bytes) {
  EVP_DigestUpdate(digest_.get(), bytes.data(), bytes.size());
}

std::string Sha256::finish() {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  EVP_DigestFinal_ex(digest_.get(), digest.data(), nullptr);
  return hex_of({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

std::string sha256(std::string_view bytes) {
  Sha256 hash;
  hash.add(bytes);
  return hash.finish();
}

std::string short_digest(std::string_view bytes) {
  return sha256(bytes).substr(0, 8);
}

void append_base64(std::string& out, std::string_view bytes) {
  const std::size_t at = out.size();
  out.resize(at + (bytes.size() + 2) / 3 * 4 + 1);  // OpenSSL adds a zero byte
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(out.data() + at),
                  reinterpret_cast<const unsigned char*>(bytes.data()), static_cast<int>(bytes.size()));
  out.pop_back();
}

std::string base64_url(std::string_view bytes) {
  std::string text;
  append_base64(text, bytes);
  text.erase(text.find_last_not_of('=') + 1);
  std::replace(text.begin(), text.end(), '+', '-');
  std::replace(text.begin(), text.end(), '/', '_');
  return text;
}

bool append_decoded(std::string& out, std::string_view base64) {
  const std::size_t at = out.size();
  out.resize(at + base64.size() / 4 * 3);
  const int size =
      EVP_DecodeBlock(reinterpret_cast<unsigned char*>(out.data() + at),
                      reinterpret_cast<const unsigned char*>(base64.data()), static_cast<int>(base64.size()));
  const std::size_t padding = base64.size() - std::min(base64.find('='), base64.size());
  if (size < 0 || padding > 2) return false;
  out.resize(at + static_cast<std::size_t>(size) - padding);
  return true;
}

std::optional<std::string> decode_any_base64(std::string_view text) {
  std::string base64(text.substr(0, text.find_last_not_of('=') + 1));
  const auto is_digit = [](char c) {
    return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '+' || c == '/';
  };
  std::replace(base64.begin(), base64.end(), '-', '+');
  std::replace(base64.begin(), base64.end(), '_', '/');
  if (!std::all_of(base64.begin(), base64.end(), is_digit) || base64.size() % 4 == 1) return std::nullopt;
  base64.append((4 - base64.size() % 4) % 4, '=');
  std::string bytes;
  return append_decoded(bytes, base64) ? std::optional(std::move(bytes)) : std::nullopt;
}

}  // namespace inkmesh::access
