// Merges written updates of any size, and cuts the result into pieces. It needs memory for the result and its deletions, and not for
// each struct.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "inkmesh/types.h"
#include "services/yjs/clocks.h"
#include "services/yjs/update.h"

namespace inkmesh::yjs {

/// What to leave out.
struct Selection {
  std::shared_ptr<const StateVector> than = nullptr;  ///< insertions below these clocks. Null: none
  SharedDeletions known = nullptr;                    ///< deletions within one of these. Null: none
  bool keeps_deleted = false;                         ///< false: the content of what `updates` delete
  /// The deletions whose content is left out, such as all of the document, or those of DeletedClocks. Null: those of `updates`
  SharedDeletions deleted = nullptr;
  /// Clocks that are GC in the rest of the document, sorted. Their neighbours are in deleted types too, and lose their places. Null: none
  std::shared_ptr<const ClockRanges> collected = nullptr;
  SharedDeletions written =
      nullptr;  ///< the deletions of the result, in place of those that `known` leaves. Null: those
};

/// The most that a piece has. Only a single value that is larger makes a larger piece.
struct PieceSize {
  std::size_t bytes = SIZE_MAX;
  std::size_t parts = SIZE_MAX;  ///< see Update::parts()
};

/// All that `updates` say, each clock once, as one or more regular updates. outline_of() must have accepted each of `updates`. With
/// `keeps_deleted`, a clock has its content if any of `updates` has it.
///
/// Yjs 13 shows nothing of the pieces until it has the last one, because an editor may delete a half of a node as invalid. pieces.h has
/// the exceptions. Values that cannot be cut leave pieces partly empty, so there can be twice as many as `size` suggests.
std::vector<std::string> combine(const std::vector<SharedBytes>& updates, const Selection& selection,
                                 const PieceSize& size = {});

}  // namespace inkmesh::yjs
