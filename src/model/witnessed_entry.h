// The meta entry of core/log/witnessed_time.h, as far as `inkmesh restore` and `inkmesh retire` must know it.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>

#include "inkmesh/effect.h"

namespace inkmesh::core {

inline constexpr const char* kWitnessedEntry = "witnessed";

/// For a store that has counted its time in `minutes` since 1970. All its strokes count as just arrived, so none expires early.
inline MetaEntry witnessed_since_1970(std::uint64_t minutes) {
  const std::string now = std::to_string(minutes);
  return {kWitnessedEntry, now + " late 0 " + now + ' ' + now};
}

/// WitnessedTime::minutes() when the entry was stored. Nothing: the store has no such entry, as a backup does not.
inline std::optional<std::uint64_t> witnessed_minutes_in(const std::string& entry) {
  std::uint64_t minutes = 0;
  if (std::from_chars(entry.data(), entry.data() + entry.size(), minutes).ec != std::errc()) return std::nullopt;
  return minutes + 1;
}

}  // namespace inkmesh::core
