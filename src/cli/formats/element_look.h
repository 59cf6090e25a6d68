// What a board shows of an element. An import stores elements as the file has them, and each page repairs them with
// web/packages/excalidraw/repair.js. This predicts the outcome, so that the import can report it.
#pragma once

#include <cstdint>
#include <string_view>

#include "cli/formats/scene.h"

namespace inkmesh::cli {

enum class Shown : std::uint8_t {
  itself,
  stand_in,  ///< a dashed box: the type is unknown or would run a script, or the content is unreadable
  nothing,   ///< a shape without a size, a text without letters, a line of one point
};

Shown shown_of(const SceneElement& element);

/// True for the types of elements that consist of points.
bool is_line(std::string_view type);

}  // namespace inkmesh::cli
