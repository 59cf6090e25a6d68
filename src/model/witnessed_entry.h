// The meta entry of core/log/witnessed_time.h, as far as the restore of a backup must know it.
#pragma once

#include <cstdint>
#include <string>

#include "inkmesh/effect.h"

namespace inkmesh::core {

inline constexpr const char* kWitnessedEntry = "witnessed";

/// For a store that has counted its time in `minutes` since 1970. All its strokes count as just arrived, so none expires early.
inline MetaEntry witnessed_since_1970(std::uint64_t minutes) {
  const std::string now = std::to_string(minutes);
  return {kWitnessedEntry, now + " late 0 " + now + ' ' + now};
}

}  // namespace inkmesh::core
