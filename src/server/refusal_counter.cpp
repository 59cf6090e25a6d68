#include "server/refusal_counter.h"

#include <algorithm>
#include <set>

#include "base/clock.h"
#include "base/close_codes.h"
#include "base/text.h"
#include "inkmesh/problem_codes.h"
#include "server/refusal_texts.h"
#include "wire/client_codec.h"

namespace inkmesh::server {
namespace {

/// The error that a close code stands for, if any.
std::optional<ErrorCode> error_of_close(std::uint16_t code) {
  switch (code) {
    case kCloseUnsupportedData:
    case kCloseInvalidPayload:
    case kCloseBadRequest:
      return ErrorCode::bad_message;
    case kCloseUnauthorized:
    case kCloseNoToken:
    case kCloseExpired:
      return ErrorCode::unauthorized;
    case kCloseForbidden:
      return ErrorCode::forbidden;
    case kCloseGone:
      return ErrorCode::deleted;
    case kCloseMessageTooBig:
    case kCloseTooLarge:
      return ErrorCode::too_large;
    case kCloseTryAgainLater:
      return ErrorCode::unavailable;
    default:
      return std::nullopt;
  }
}

std::set<std::string> fingerprints_of(const access::TokenChecker& tokens) {
  std::set<std::string> all;
  for (const auto& [id, fingerprints] : tokens.fingerprints())
    all.insert(fingerprints.keys.begin(), fingerprints.keys.end());
  return all;
}

}  // namespace

void RefusalCounter::count(RefusedAs as, int status) {
  if (status < 400) return;
  const auto* const found = std::find_if(kRefusalReasons.begin(), kRefusalReasons.end(),
                                         [status](const RefusalReason& reason) { return reason.status == status; });
  const auto reason = static_cast<std::size_t>(found == kRefusalReasons.end() ? 0 : found - kRefusalReasons.begin());
  const MutexLock lock(mutex_);
  ++requests_[static_cast<std::size_t>(as)][reason];
}

void RefusalCounter::count_message(ErrorCode code) {
  count(RefusedAs::message, wire::http_status_of(code));
}

void RefusalCounter::count_close(std::uint16_t code) {
  if (const std::optional<ErrorCode> error = error_of_close(code)) count_message(*error);
}

void RefusalCounter::count_token(const access::TokenChecker* tokens, const std::optional<std::string>& token,
                                 const std::variant<access::Access, std::string>& result) {
  const auto* const reason = std::get_if<std::string>(&result);
  if (tokens == nullptr || (reason == nullptr && std::get<access::Access>(result).token == nullptr)) return;
  if (reason == nullptr) {
    const MutexLock lock(mutex_);
    ++tokens_.accepted;
    return;
  }
  const TokenFault fault = token ? fault_of(*tokens, *token, *reason) : TokenFault::missing;
  const MutexLock lock(mutex_);
  ++tokens_.refused[static_cast<std::size_t>(fault)];
  if (fault == TokenFault::claims) tokens_.wrong_claim = *reason;
}

TokenFault RefusalCounter::fault_of(const access::TokenChecker& tokens, const std::string& token,
                                    const std::string& reason) const {
  const ProblemCode problem = token_problem(reason);
  if (problem == ProblemCode::token_required) return TokenFault::missing;
  if (problem == ProblemCode::token_expired) return TokenFault::expired;
  if (problem == ProblemCode::token_revoked) return TokenFault::revoked;
  if (reason == access::kWrongSignature || starts_with(reason, access::kNoSuchKey))
    return is_signed_after_removal(token) ? TokenFault::removed_key : TokenFault::signature;
  return tokens.has_signed(token) ? TokenFault::claims : TokenFault::malformed;
}

/// An older token proves nothing: its holder may send it for as long as they like.
bool RefusalCounter::is_signed_after_removal(const std::string& token) const {
  MutexLock lock(mutex_);
  const FormerKeys former = former_;
  lock.unlock();
  if (former.tokens == nullptr) return false;
  const auto checked = former.tokens->check(token, wall_s());
  const auto* const valid = std::get_if<access::TokenPtr>(&checked);
  return valid != nullptr && access::issue_time(**valid, wall_s()) >= former.until_s;
}

void RefusalCounter::note_keys(const std::shared_ptr<const access::TokenChecker>& tokens, std::int64_t now_s) {
  const MutexLock lock(mutex_);
  if (keys_ != nullptr && tokens != nullptr) {
    const std::set<std::string> before = fingerprints_of(*keys_);
    const std::set<std::string> now = fingerprints_of(*tokens);
    if (!std::includes(now.begin(), now.end(), before.begin(), before.end())) former_ = {keys_, now_s};
  }
  keys_ = tokens;
}

RequestRefusals RefusalCounter::requests() const {
  const MutexLock lock(mutex_);
  return requests_;
}

TokenCounts RefusalCounter::tokens() const {
  const MutexLock lock(mutex_);
  return tokens_;
}

}  // namespace inkmesh::server
