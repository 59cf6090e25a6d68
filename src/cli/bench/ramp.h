// Searches for the largest load that passes. The load grows by half until a step fails, and the gap is then halved until it is a tenth.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

namespace inkmesh::cli::measure {

class Ramp {
 public:
  enum class Verdict { passed, slow, overloaded };

  /// `first`: at least 1.
  explicit Ramp(std::uint32_t first) : first_(first) {}

  /// The load of the next step. Nothing: the search has ended.
  std::optional<std::uint32_t> next() const {
    if (failed_ != 0) {
      if (failed_ - passed_ <= std::max(1U, passed_ / 10)) return std::nullopt;
      return passed_ + (failed_ - passed_) / 2;
    }
    const std::uint32_t load = std::min(largest_, passed_ == 0 ? first_ : passed_ + (passed_ + 1) / 2);
    return load > passed_ ? std::optional(load) : std::nullopt;
  }

  /// The verdict on the load that next() has returned.
  void record(Verdict verdict) {
    const std::uint32_t load = next().value_or(passed_);
    // One hiccup must not end the growth, so that takes two slow steps in a row.
    repeats_ = verdict == Verdict::slow && failed_ == 0 && !repeats_;
    if (!repeats_) (verdict == Verdict::passed ? passed_ : failed_) = load;
  }

  /// No later step is larger.
  void cap(std::uint32_t largest) {
    largest_ = largest;
  }
  bool has_failed() const {
    return failed_ != 0;
  }

 private:
  const std::uint32_t first_;
  std::uint32_t largest_ = UINT32_MAX / 2;
  std::uint32_t passed_ = 0;
  std::uint32_t failed_ = 0;  ///< the smallest load that has failed; 0: none
  bool repeats_ = false;
};

}  // namespace inkmesh::cli::measure
