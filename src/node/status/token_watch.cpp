#include "node/status/token_watch.h"

#include <cstdint>

namespace inkmesh::node {
namespace {

constexpr MonotonicMs kTokenWindowMs = 300'000;
constexpr MonotonicMs kTokenSampleMs = 10'000;
/// Of one reason within the window.
constexpr std::uint64_t kManyTokens = 10;

}  // namespace

std::string TokenWatch::update(const server::TokenCounts& counts, MonotonicMs now_ms) {
  if (samples_.empty()) samples_.push_back({now_ms, {}});
  if (now_ms >= samples_.back().time_ms + kTokenSampleMs) samples_.push_back({now_ms, counts});
  while (now_ms > samples_.front().time_ms + kTokenWindowMs)
    samples_.pop_front();
  if (now_ms < next_log_ms_) return {};
  std::string text = describe(counts);
  if (!text.empty()) next_log_ms_ = now_ms + kTokenWindowMs + kTokenSampleMs;
  return text;
}

std::string TokenWatch::describe(const server::TokenCounts& counts) const {
  using server::TokenFault;
  const server::TokenCounts before = samples_.empty() ? server::TokenCounts() : samples_.front().counts;
  const std::uint64_t accepted = counts.accepted - before.accepted;
  std::string causes;
  const auto add = [&](TokenFault fault, std::uint64_t usual, const std::string& cause) {
    const std::uint64_t refused = counts.of(fault) - before.of(fault);
    if (refused >= kManyTokens && refused > usual) causes += ' ' + std::to_string(refused) + ' ' + cause;
  };
  add(TokenFault::removed_key, 0,
      "were signed with a key after its removal from auth.keys, so their users cannot connect. Give the back end the "
      "current key. If it has that, somebody else has the old one.");
  add(TokenFault::signature, 0,
      "fit none of the node's keys. If people cannot connect, their back end signs with another secret or key than "
      "auth.keys has. Otherwise these are old links, or a stranger's attempts.");
  add(TokenFault::claims, 0,
      "have a valid signature, but their back end must correct them: " + counts.wrong_claim + '.');
  // Clients learn in this way that they need a new token, so some of these are normal.
  add(TokenFault::expired, accepted,
      "had expired. If people cannot connect, check the clocks of their back end and of this node.");
  add(TokenFault::revoked, accepted,
      "were revoked. If their users may connect again, the back end must sign new tokens with the current time as "
      "iat.");
  if (causes.empty()) return {};
  return "has refused many tokens in the last 5 minutes, and accepted " + std::to_string(accepted) + '.' + causes;
}

}  // namespace inkmesh::node
