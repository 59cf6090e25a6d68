// When the end of a certificate calls for a warning.
#pragma once

#include <algorithm>
#include <cstdint>

namespace inkmesh {

/// It ends within 14 days, or within a third of its lifetime if that is shorter. Times are in seconds since 1970.
inline bool expires_soon(std::int64_t begin_s, std::int64_t end_s, std::int64_t now_s) {
  constexpr std::int64_t warning_s = 1'209'600;
  return end_s - now_s < std::min(warning_s, (end_s - begin_s) / 3);
}

}  // namespace inkmesh
