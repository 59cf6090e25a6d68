#include "model/repeated_lines.h"

#include <algorithm>
#include <cctype>
#include <utility>

namespace inkmesh {
namespace {

bool is_numeral(char c) {
  return c >= '0' && c <= '9';
}

/// "the store refused 12 strokes" and "the store refused 7 strokes" have the same kind. The digits of a name, such as ws1,
/// stay.
std::string kind_of(Severity severity, std::string_view text) {
  std::string kind(1, static_cast<char>('0' + static_cast<int>(severity)));
  bool in_word = false;
  for (const char c : text) {
    if (!is_numeral(c) || in_word) kind += c;
    if (!is_numeral(c)) in_word = std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '~' || c == '-';
  }
  return kind;
}

}  // namespace

bool RepeatedLines::take(Severity severity, std::string_view text, MonotonicMs now_ms) {
  return take(kind_of(severity, text), severity, text, now_ms);
}

bool RepeatedLines::take(const std::string& cause, Severity severity, std::string_view text, MonotonicMs now_ms) {
  auto found = periods_.find(cause);
  if (found == periods_.end()) {
    if (periods_.size() >= causes_max_) return true;
    found = periods_.emplace(cause, Period{now_ms, 0, {}}).first;
  }
  Period& period = found->second;
  if (period.counted.lines == 0 && now_ms >= period.began_ms + kPeriodMs) period = {now_ms, 0, {}};
  if (period.counted.lines == 0 && period.written < written_max_) {
    ++period.written;
    return true;
  }
  period.counted.severity = severity;
  period.counted.text = text;
  ++period.counted.lines;
  return false;
}

std::vector<RepeatedLines::Counted> RepeatedLines::counted(MonotonicMs now_ms, bool all) {
  std::vector<Counted> counted;
  for (auto at = periods_.begin(); at != periods_.end();) {
    Period& period = at->second;
    if (!all && now_ms < period.began_ms + kPeriodMs) {
      ++at;
    } else if (period.counted.lines == 0) {
      at = periods_.erase(at);
    } else {
      counted.push_back(std::exchange(period.counted, {}));
      period.began_ms = now_ms;
      ++at;
    }
  }
  return counted;
}

std::optional<MonotonicMs> RepeatedLines::due_ms() const {
  std::optional<MonotonicMs> due;
  for (const auto& [kind, period] : periods_)
    due = std::min(due.value_or(period.began_ms + kPeriodMs), period.began_ms + kPeriodMs);
  return due;
}

}  // namespace inkmesh
