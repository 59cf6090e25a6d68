#include "access/revocations.h"

#include <algorithm>
#include <array>
#include <iterator>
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

Revocation revocation_of(const RevokedTokens& tokens, std::int64_t until_s) {
  return {tokens.token_id.empty() ? user_digest(tokens.user) : id_digest(tokens.token_id),
          tokens.before_s == 0 ? Revocation::kAllTokens : tokens.before_s, until_s};
}

bool is_in_force(const Revocation& revocation, std::int64_t now_s) {
  return revocation.until_s >= now_s - kClockToleranceS;
}

void Revocations::add(const Revocation& revocation, std::int64_t now_s) {
  const MutexLock lock(mutex_);
  const auto [added, is_new] = all_.insert(revocation);
  if (!is_new) return;
  (is_in_force(revocation, now_s) ? in_force_ : ended_).emplace(revocation.until_s, added);
  ++version_;
  sort_by_clock(now_s);
  for (; all_.size() > kept_ && !ended_.empty(); ended_.erase(ended_.begin()))
    all_.erase(ended_.begin()->second);
}

void Revocations::load(const List& list, std::int64_t now_s) {
  std::size_t limit = kept_;
  std::vector<Revocation> stored = list(limit);
  while (stored.size() == limit && is_in_force(stored.back(), now_s))
    stored = list(limit *= 2);
  for (const Revocation& revocation : stored)
    add(revocation, now_s);
}

bool Revocations::has(const Revocation& revocation) const {
  const MutexLock lock(mutex_);
  return all_.count(revocation) != 0;
}

bool Revocations::revokes(const TokenDigest& digest, std::int64_t issued_s, std::int64_t now_s) const {
  const MutexLock lock(mutex_);
  for (auto next = all_.upper_bound({digest, issued_s, INT64_MAX}); next != all_.end() && next->digest == digest;
       ++next) {
    if (is_in_force(*next, now_s)) return true;
  }
  return false;
}

std::int64_t Revocations::latest_before(const TokenDigest& digest, std::int64_t now_s) const {
  const MutexLock lock(mutex_);
  for (auto next = std::make_reverse_iterator(all_.lower_bound({digest, Revocation::kAllTokens, 0}));
       next != all_.rend() && next->digest == digest; ++next) {
    if (is_in_force(*next, now_s)) return next->before_s;
  }
  return 0;
}

std::size_t Revocations::count_in_force(std::int64_t now_s) {
  const MutexLock lock(mutex_);
  sort_by_clock(now_s);
  return in_force_.size();
}

/// The clock may also have been set back.
void Revocations::sort_by_clock(std::int64_t now_s) {
  while (!in_force_.empty() && !is_in_force(*in_force_.begin()->second, now_s))
    ended_.insert(in_force_.extract(in_force_.begin()));
  while (!ended_.empty() && is_in_force(*ended_.rbegin()->second, now_s))
    in_force_.insert(ended_.extract(std::prev(ended_.end())));
}

}  // namespace inkmesh::access
