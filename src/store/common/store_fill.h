// What a store refuses as it fills. It never deletes history to make room, because one user could then destroy that of all others.
#pragma once

#include <algorithm>
#include <cstdint>

#include "inkmesh/event.h"
#include "model/drawing_size.h"
#include "store/common/disk_store.h"

namespace inkmesh::store {

// Parts of the capacity above which the store refuses additions to large drawings, all additions, and removals.
constexpr std::uint64_t kLargeDrawingsPercent = 90;
constexpr std::uint64_t kPublishesPercent = 93;
constexpr std::uint64_t kRemovalsPercent = 95;
/// Each refusal ends when this much less is used.
constexpr std::uint64_t kFreedPercent = 2;
/// A drawing is large if it takes more than this part of the capacity.
constexpr std::uint64_t kLargeDrawingPart = 1000;

/// The most that the store can use.
inline std::uint64_t capacity_of(const StoreUsage& usage) {
  return usage.capacity_bytes != 0 ? usage.capacity_bytes : usage.map_bytes;
}

/// `before`: the last result.
inline StoreFill fill_of(const StoreUsage& usage, const StoreFill& before) {
  const std::uint64_t capacity = capacity_of(usage);
  const auto is_over = [&](std::uint64_t percent, bool was_over) {
    if (was_over) return usage.used_bytes >= capacity / 100 * (percent - kFreedPercent);
    return capacity != 0 && usage.used_bytes > capacity / 100 * percent;
  };
  StoreFill fill{is_over(kPublishesPercent, before.refuse_publishes),
                 is_over(kRemovalsPercent, before.refuse_removals)};
  const bool was_crowded = before.drawing_bytes_max != 0;
  if (!is_over(kLargeDrawingsPercent, was_crowded)) return fill;
  // The capacity changes with each write to a shared disk, and the size must not.
  fill.drawing_bytes_max =
      was_crowded ? before.drawing_bytes_max : std::max(capacity / kLargeDrawingPart, core::kRankedBytesMin);
  return fill;
}

}  // namespace inkmesh::store
