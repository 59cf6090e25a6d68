// The rate limiter: for what a client may send, and for costly work that a node spreads over time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "inkmesh/types.h"

namespace inkmesh {

/// `per_s` a second on average, and up to `burst` at once.
struct Rate {
  std::uint32_t per_s = 1;  ///< at least 1
  std::uint32_t burst = 1;  ///< at least 1
};

/// Starts with a whole burst. Each call names the rate, so that a reload can change it for all buckets at once.
class TokenBucket {
 public:
  /// Counts one, or so many thousandths of one; false when the rate is used up. `now_ms` never goes back.
  bool take(const Rate& rate, MonotonicMs now_ms, std::uint32_t milli = 1000) {
    if (!ready(rate, now_ms) && !lends_) return false;
    used_milli_ += milli;
    return true;
  }

  /// From now on take() also succeeds past the rate. The caller keeps to the rate by waiting for wait_ms().
  void lend() {
    lends_ = true;
  }
  bool lends() const {
    return lends_;
  }

  /// Counts so many, also past the rate. Later ones wait for longer then.
  void overdraw(const Rate& rate, std::size_t count, MonotonicMs now_ms) {
    refill(rate, now_ms);
    used_milli_ += std::uint64_t{count} * 1000;
  }

  /// True while the rate is not used up.
  bool ready(const Rate& rate, MonotonicMs now_ms) {
    refill(rate, now_ms);
    return used_milli_ + 1000 <= std::uint64_t{rate.burst} * 1000;
  }

  /// Milliseconds until ready(); 0: now.
  std::uint32_t wait_ms(const Rate& rate, MonotonicMs now_ms) {
    refill(rate, now_ms);
    return static_cast<std::uint32_t>(ready_ms(rate) - last_ms_);
  }

  /// The time from which ready() is true. It may be in the past.
  MonotonicMs ready_ms(const Rate& rate) const {
    const std::uint64_t needed = used_milli_ + 1000;
    const std::uint64_t missing = needed - std::min(needed, std::uint64_t{rate.burst} * 1000);
    return last_ms_ + (missing + rate.per_s - 1) / rate.per_s;
  }

 private:
  void refill(const Rate& rate, MonotonicMs now_ms) {
    if (now_ms <= last_ms_) return;
    used_milli_ -= std::min(used_milli_, (now_ms - last_ms_) * rate.per_s);
    last_ms_ = now_ms;
  }

  std::uint64_t used_milli_ = 0;  // thousandths of a token
  MonotonicMs last_ms_ = 0;
  bool lends_ = false;
};

}  // namespace inkmesh
