// Drawings of Excalidraw, as people save them: `.excalidraw`, and the pictures `.excalidraw.png` and `.excalidraw.svg`, which
// have the drawing in them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/formats/drawing.h"

namespace inkmesh::cli {

/// An element as a file or a board has it: a shape, a line, a text, an image.
struct SceneElement {
  std::string id;
  std::uint64_t version = 1;
  std::uint64_t nonce = 0;  ///< tells apart two versions with the same number
  std::string index;        ///< see element_order.h; empty: none
  bool deleted = false;
  std::map<std::string, std::string> properties;  ///< all others, as JSON without spaces

  /// What people see of it. Equal for elements that look alike.
  std::string look() const;
  /// `{"e":…}`, as boards store it.
  std::string data() const;
};

/// The element of a JSON object; nothing if the text is not an object with the member `type`, or with `isDeleted`.
std::optional<SceneElement> element_of(std::string_view json);

struct SceneFile {
  std::string id;  ///< as the elements name it
  DrawnFile file;
};

struct Scene {
  std::vector<SceneElement> elements;  ///< from the lowest to the highest, without deleted ones
  std::vector<SceneFile> files;        ///< the images that the elements show
  std::size_t files_missing = 0;       ///< images that elements show, and that the file does not have
  std::size_t empty = 0;               ///< elements that are left out, because they show nothing
  std::string background;              ///< the colour behind the elements; empty: none
};

/// The text of a drawing: that of the file itself, or the one within a picture of Excalidraw, on one line. Throws UsageError if a
/// picture has none or is damaged, and for text that cannot be read.
std::string text_of_drawing(std::string_view bytes, const std::string& name);

/// Throws UsageError if a JSON text is a library of Excalidraw (`.excalidrawlib`). `place`: the file, for the message.
void refuse_library(std::string_view json, const std::string& place);

/// True for the text of a drawing of Excalidraw.
bool is_scene(std::string_view text);

/// Reads such a text. Lines that are drawn by hand get shorter, as on a board. Throws UsageError with each element that a board
/// cannot store.
Scene read_scene(std::string_view text, const std::string& name);

}  // namespace inkmesh::cli
