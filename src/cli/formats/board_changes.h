// The changes of an import on a board, so that it shows a drawing of Excalidraw. web/packages/excalidraw/README.md has the format.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "cli/formats/drawing.h"
#include "cli/formats/scene.h"
#include "inkmesh/types.h"

namespace inkmesh::cli {

/// A publish. Its op follows from the content, so that nodes recognize what an import of this file has published before. People
/// may have changed it since: then their change stays.
struct BoardChange {
  enum class Kind { image, added, changed, removed, background };

  Kind kind = Kind::added;
  Op op = 0;
  Op again =
      0;  ///< if `op` is known and the board shows a later import: to be published with this op. 0: people have changed it
  std::string data;
  std::string removes;    ///< the strokes that it replaces, as JSON; empty: none
  bool stand_in = false;  ///< an element that boards show as a dashed box
};

struct BoardChanges {
  DrawnFiles files;  ///< to be stored before the changes are published
  std::vector<BoardChange> changes;
  std::size_t gone = 0;  ///< elements of the file that are left out, because they were removed from the board for good
};

/// Compares a drawing with a board. `author`: the beginning of the client's name that all imports of this file have.
///
/// An element that looks as on the board is left alone. Others become as the file has them, and new ones come above those that
/// are there. An element that an earlier import of the file has added, that nobody has changed since, and that the file does not
/// have any more, is removed.
BoardChanges changes_for(const Scene& scene, const std::vector<DrawnStroke>& board, const ClientName& author);

}  // namespace inkmesh::cli
