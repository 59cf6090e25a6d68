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

namespace inkmesh::node {

/// Texts that differ only in their numbers are the same. One thread at a time.
class RepeatedLines {
 public:
  /// How often a text is written before the others are counted.
  static constexpr unsigned kWritten = 5;
  static constexpr MonotonicMs kPeriodMs = 10'000;

  struct Counted {
    Severity severity = Severity::info;
    std::string text;         ///< of the last line
    std::uint64_t lines = 0;  ///< that were not written
  };

  /// True: the line is to be written. False: it was counted.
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

  std::map<std::string, Period, std::less<>> periods_;  ///< by the text without its numbers
};

}  // namespace inkmesh::node
