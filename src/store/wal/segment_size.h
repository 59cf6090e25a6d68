// How long a segment of the write-ahead log is.
//
// A checkpoint writes at least one page and one compressed run for each log, however few strokes it has got. If thousands of people draw,
// a short segment is full every second, each log has a handful of strokes, and checkpoints take nearly as much CPU time as all other work.
// So segments grow while they hold many logs with few strokes each. The deadline of a checkpoint does not depend on their size.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "store/common/record.h"

namespace inkmesh::store {

/// What a segment held when it was closed.
struct SegmentUse {
  std::size_t bytes = 0;  ///< of its entries
  std::size_t logs = 0;   ///< pairs of a channel and an origin
};

/// What the node has to spare, in bytes.
struct SpareRoom {
  std::uint64_t memory = 0;
  std::uint64_t disk = 0;
};

/// The size for a segment's next generation: one to four times `usual_bytes`, in whole blocks if that is.
inline std::size_t next_segment_bytes(std::size_t usual_bytes, const SegmentUse& last, const SpareRoom& spare) {
  constexpr std::uint64_t bytes_per_log = 8 << 10;
  // Two memtables take about five times the bytes of a segment.
  const std::uint64_t affordable = std::min(spare.memory / 16, spare.disk / 64);
  const std::uint64_t useful = std::min(3 * std::uint64_t{last.bytes}, bytes_per_log * last.logs);
  const std::uint64_t wanted = std::min({useful, affordable, 4 * std::uint64_t{usual_bytes}});
  // In steps, so that a steady load does not change the files with each checkpoint.
  const std::uint64_t step = std::max<std::uint64_t>(usual_bytes / 2 / kWalBlockBytes, 1) * kWalBlockBytes;
  return std::max<std::size_t>(usual_bytes, wanted / step * step);
}

}  // namespace inkmesh::store
