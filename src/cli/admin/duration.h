// Durations on the command line.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/text.h"
#include "config/config_values.h"

namespace inkmesh::cli {

/// What parse_duration() accepts, for messages.
inline const std::string kDurationExpected = "a duration such as 90s, 15m, 1h or 30d, from 1s to 100000d";

/// `90s`, `15m`, `1h`, `30d` in seconds.
inline std::optional<std::uint64_t> parse_duration(const std::string& text) {
  const std::string units = "smhd";
  constexpr std::uint64_t unit_s[] = {1, 60, 3'600, 86'400};
  const std::size_t unit = text.empty() ? std::string::npos : units.find(text.back());
  const auto number = config::parse_whole(text.substr(0, text.empty() ? 0 : text.size() - 1));
  constexpr std::uint64_t longest_s = std::uint64_t{100'000} * 86'400;
  if (unit == std::string::npos || !number || *number == 0 || *number > longest_s / unit_s[unit]) return std::nullopt;
  return *number * unit_s[unit];
}

/// Such as "6 hours", rounded down.
inline std::string rough_duration(std::uint64_t seconds) {
  const std::uint64_t minutes = seconds / 60;
  const std::uint64_t hours = minutes / 60;
  return hours < 2 ? counted(minutes, "minute") : hours < 72 ? counted(hours, "hour") : counted(hours / 24, "day");
}

}  // namespace inkmesh::cli
