// The rate limit for the strokes of one connection, which includes the updates of Yjs clients.
#pragma once

#include <cstdint>

#include "base/token_bucket.h"

namespace inkmesh {

/// A client that was idle may publish the strokes of 10 s at once, as when a person moves a thousand shapes.
constexpr Rate publish_rate_of(std::uint32_t strokes_per_s) {
  constexpr std::uint32_t burst_s = 10;
  return {strokes_per_s, burst_s * strokes_per_s};
}

}  // namespace inkmesh
