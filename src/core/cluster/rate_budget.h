// Work that may be done now, of a kind that costs much: it grows with the time, up to what an idle node may do at once.
#pragma once

#include <algorithm>
#include <cstdint>

#include "inkmesh/types.h"

namespace inkmesh::core {

class RateBudget {
 public:
  RateBudget(std::int64_t per_ms, std::int64_t saved_max) : per_ms_(per_ms), saved_max_(saved_max) {}

  void advance(MonotonicMs now_ms) {
    const auto passed_ms = static_cast<std::int64_t>(std::min<MonotonicMs>(now_ms - counted_ms_, 1000));
    left_ = std::min(left_ + passed_ms * per_ms_, saved_max_);
    counted_ms_ = now_ms;
  }
  /// It may be overdrawn: then nothing is left for a while.
  void spend(std::int64_t amount) {
    left_ -= amount;
  }
  bool has_some() const {
    return left_ > 0;
  }
  /// When something is left again.
  MonotonicMs next_ms() const {
    return left_ > 0 ? counted_ms_ : counted_ms_ + static_cast<MonotonicMs>(-left_ / per_ms_) + 1;
  }

 private:
  const std::int64_t per_ms_;
  const std::int64_t saved_max_;
  std::int64_t left_ = 0;
  MonotonicMs counted_ms_ = 0;  ///< until when `left_` has grown
};

}  // namespace inkmesh::core
