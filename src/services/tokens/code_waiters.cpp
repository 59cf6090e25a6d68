#include "services/tokens/code_waiters.h"

#include <algorithm>
#include <utility>

namespace inkmesh::node {

bool CodeWaiters::add(CodeWanted&& wanted, MonotonicMs now_ms) {
  if (waiters_.size() >= kWaitingMax) return false;
  const auto has_its_share = [&](const Waiter& other) { return other.wanted.share == wanted.share; };
  if (static_cast<std::size_t>(std::count_if(waiters_.begin(), waiters_.end(), has_its_share)) >= kWaitingOfShareMax)
    return false;
  waiters_.push_back({std::move(wanted), now_ms + kWaitMs});
  return true;
}

std::vector<ConnId> CodeWaiters::take_waiting_for(std::string_view code) {
  const auto has_code = [code](const Waiter& waiter) { return waiter.wanted.code == code; };
  std::vector<ConnId> found;
  for (const Waiter& waiter : waiters_) {
    if (has_code(waiter)) found.push_back(waiter.wanted.conn);
  }
  waiters_.erase(std::remove_if(waiters_.begin(), waiters_.end(), has_code), waiters_.end());
  return found;
}

std::vector<ConnId> CodeWaiters::take_expired(MonotonicMs now_ms) {
  std::vector<ConnId> expired;
  for (; !waiters_.empty() && waiters_.front().until_ms <= now_ms; waiters_.pop_front())
    expired.push_back(waiters_.front().wanted.conn);
  return expired;
}

std::optional<MonotonicMs> CodeWaiters::next_ms() const {
  return waiters_.empty() ? std::nullopt : std::optional(waiters_.front().until_ms);
}

}  // namespace inkmesh::node
