// A bound for log lines that come again and again, such as those of a full disk.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/effect.h"
#include "inkmesh/types.h"

namespace inkmesh {

/// One thread at a time.
class RepeatedLines {
 public:
  static constexpr MonotonicMs kPeriodMs = 10'000;

  struct Counted {
    Severity severity = Severity::info;
    std::string text;         ///< of the last line
    std::uint64_t lines = 0;  ///< that were not written
  };

  /// `written_max`: how many lines of a cause are written before the others are counted. `causes_max`: with so many causes at once,
  /// lines of further ones are all written.
  RepeatedLines(unsigned written_max, std::size_t causes_max) : written_max_(written_max), causes_max_(causes_max) {}

  /// True: the line is to be written. False: it was counted.
  bool take(const std::string& cause, Severity severity, std::string_view text, MonotonicMs now_ms);
  /// For a line without a cause: texts that differ only in their numbers have the same.
  bool take(Severity severity, std::string_view text, MonotonicMs now_ms);

  /// What was counted in periods that have ended, and begins to count anew. `all`: also in the others.
  std::vector<Counted> counted(MonotonicMs now_ms, bool all = false);

  /// When counted() has something to return, if no line comes before. Nothing: never.
  std::optional<MonotonicMs> due_ms() const;

 private:
  struct Period {
    MonotonicMs began_ms = 0;
    unsigned written = 0;
    Counted counted;
  };

  const unsigned written_max_;
  const std::size_t causes_max_;
  std::map<std::string, Period, std::less<>> periods_;  ///< by cause
};

}  // namespace inkmesh
