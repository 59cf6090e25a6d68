// A record of the table `ops`: which strokes have the ops of one client in a channel. Its key is that of its last op.
// docs/internals/storage_format.md has the layout.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/types.h"

namespace inkmesh::store {

/// Consecutive ops of consecutive strokes, or of removed strokes.
struct OpSpan {
  Op first = 0;
  Op last = 0;
  Origin origin = {};  ///< empty: the strokes were removed
  Seq seq = 0;         ///< of the stroke with the op `first`; 0 if it was removed

  bool is_removed() const {
    return origin.empty();
  }
  /// The part from `op` on.
  OpSpan from(Op op) const {
    return {op, last, origin, is_removed() ? 0 : seq + (op - first)};
  }
};
/// Ascending, without overlaps.
using OpSpans = std::vector<OpSpan>;

constexpr std::size_t kOpSpansMax = 32;

/// The value for 1 to kOpSpansMax spans.
std::string encode_ops(std::string_view key, OpSpans::const_iterator begin, OpSpans::const_iterator end);
/// Empty if the value is damaged. A record of formats 2 to 4 has one span. `key`: ends with an op.
OpSpans decode_ops(std::string_view key, std::string_view value);

}  // namespace inkmesh::store
