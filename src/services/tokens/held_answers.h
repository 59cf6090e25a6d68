// The answer to a deletion waits for the cleaning of the list. If the node crashes first, the caller gets no answer and repeats the deletion,
// so the title does not have to wait for a sweep (list_sweep.h).
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <utility>

#include "inkmesh/effect.h"

namespace inkmesh::node {

class HeldAnswers {
 public:
  /// While nodes of a list are down, its cleaning does not end.
  static constexpr MonotonicMs kWaitMs = 1'000;
  static constexpr std::size_t kCountMax = 10'000;

  /// False: too many are waiting, so the answer must be sent now.
  bool hold(const SendDeleted& answer, MonotonicMs now_ms) {
    if (held_.size() >= kCountMax) return false;
    held_.emplace_back(now_ms + kWaitMs, answer);
    return true;
  }
  /// The next answer to send. `are_lists_clean`: no cleaning is left.
  std::optional<SendDeleted> next(bool are_lists_clean, MonotonicMs now_ms) {
    if (held_.empty() || (!are_lists_clean && now_ms < held_.front().first)) return std::nullopt;
    SendDeleted answer = std::move(held_.front().second);
    held_.pop_front();
    return answer;
  }
  /// When to call next() at the latest; nothing: no answer is waiting.
  std::optional<MonotonicMs> due_ms() const {
    return held_.empty() ? std::nullopt : std::optional(held_.front().first);
  }

 private:
  std::deque<std::pair<MonotonicMs, SendDeleted>> held_;  ///< with their deadlines, which rise
};

}  // namespace inkmesh::node
