#include "access/revocations.h"

#include <algorithm>
#include <array>
#include <string>

#include "access/token.h"

#include <openssl/sha.h>

namespace inkmesh::access {
namespace {

TokenDigest token_digest(std::string text, std::string_view name) {
  text.append(name);
  std::array<unsigned char, SHA256_DIGEST_LENGTH> whole{};
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), whole.data());
  TokenDigest digest{};
  std::copy_n(whole.begin(), digest.size(), digest.begin());
  return digest;
}

}  // namespace

TokenDigest user_digest(std::string_view sub) {
  return token_digest("sub:", sub);
}

TokenDigest id_digest(std::string_view jti) {
  return token_digest("jti:", jti);
}

std::string other_spelling(std::string_view sub) {
  if (sub.find('@') == std::string_view::npos) return {};
  std::string lower(sub);
  for (char& c : lower)
    c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower == sub ? "" : lower;
}

Revocation revocation_of(const RevokedTokens& tokens) {
  return {tokens.token_id.empty() ? user_digest(tokens.user) : id_digest(tokens.token_id),
          tokens.before_s == 0 ? Revocation::kAllTokens : tokens.before_s};
}

void Revocations::add(const Revocation& revocation) {
  // A revocation of 1.0.0 has an end, and never applied to tokens that were issued after it.
  const std::int64_t before_s = revocation.until_s < Revocation::kNever
                                    ? std::min(revocation.before_s, revocation.until_s + kClockToleranceS + 1)
                                    : revocation.before_s;
  const MutexLock lock(mutex_);
  std::int64_t& latest_s = before_[revocation.digest];
  if (before_s <= latest_s) return;
  latest_s = before_s;
  ++version_;
}

std::int64_t Revocations::before(const TokenDigest& digest) const {
  const MutexLock lock(mutex_);
  const auto found = before_.find(digest);
  return found == before_.end() ? 0 : found->second;
}

std::size_t Revocations::size() const {
  const MutexLock lock(mutex_);
  return before_.size();
}

}  // namespace inkmesh::access
