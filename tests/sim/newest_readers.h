// Checks readers that start at the newest strokes.
#pragma once

#include <cstdint>

#include "random.h"
#include "world.h"

namespace inkmesh::sim {

inline StartAt newest(std::uint64_t count) {
  return {StartAt::Kind::last, {}, 0, static_cast<std::uint32_t>(count)};
}

/// For a cluster that has converged. Checks that no such reader of the run shows a removed stroke, and that new subscribers and history
/// pages get the end of what a full reader paints.
void check_newest_readers(World& world, Random random);

}  // namespace inkmesh::sim
