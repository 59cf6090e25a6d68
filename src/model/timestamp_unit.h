// Recognizes a timestamp that a caller has given in the wrong unit.
#pragma once

#include "inkmesh/types.h"

namespace inkmesh {

/// As microseconds, these are times before 1974. As seconds or milliseconds, they are times after 2001. Smaller numbers are a way to say
/// "from the start".
constexpr bool looks_like_seconds_or_ms(TimeUs time) {
  return time >= 1'000'000'000 && time < 100'000'000'000'000;
}

}  // namespace inkmesh
