// Limits what each client address may add while the cluster has a backlog (core/clients/backlogs.h). People who draw stay below the limit.
// So only those who cause the backlog wait for it, and nobody is limited at other times.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>

#include "base/token_bucket.h"

namespace inkmesh {

/// `share`: the number of an address, see ConnOpened. Times never go back.
class Throttle {
 public:
  /// What a request counts beside its bytes. Each one may start a drawing, which takes memory and a place in the index.
  static constexpr std::size_t kRequestBytes = 512;

  void set_on(bool is_on) {
    is_on_ = is_on;
    if (!is_on) buckets_.clear();
  }
  bool is_on() const {
    return is_on_;
  }

  bool allows(std::uint64_t share, MonotonicMs now_ms) const {
    const auto found = buckets_.find(share);
    return found == buckets_.end() || found->second.ready_ms(kBytes) <= now_ms;
  }
  /// Counts a request of that size, also past the limit.
  void charge(std::uint64_t share, std::size_t bytes, MonotonicMs now_ms) {
    if (!is_on_) return;
    if (now_ms >= forget_ms_) forget_allowed(now_ms);
    buckets_[share].overdraw(kBytes, kRequestBytes + bytes, now_ms);
  }

 private:
  static constexpr Rate kBytes{1U << 20U, 128U << 10U};
  static constexpr MonotonicMs kForgetMs = 5'000;

  /// A long backlog must not collect all addresses that have come by.
  void forget_allowed(MonotonicMs now_ms) {
    forget_ms_ = now_ms + kForgetMs;
    for (auto next = buckets_.begin(); next != buckets_.end();)
      next = next->second.ready_ms(kBytes) <= now_ms ? buckets_.erase(next) : std::next(next);
  }

  bool is_on_ = false;
  std::map<std::uint64_t, TokenBucket> buckets_;
  MonotonicMs forget_ms_ = 0;
};

}  // namespace inkmesh
