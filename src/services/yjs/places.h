// Tells which type a struct is in, without building the document. Only the first item of a type, or of a key in a map, names that
// type. The other items name their neighbours.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "services/yjs/clocks.h"
#include "services/yjs/update.h"

namespace inkmesh::yjs {

/// The item that is the type which `part` names as its parent. Nothing: it names neighbours, or a type that the app has named.
std::optional<Id> parent_of(const Struct& part);

/// The neighbour that tells which type `part` is in. Nothing: it names its parent, or is GC.
inline std::optional<Id> neighbour_of(const Struct& part) {
  if (!part.has_left && !part.has_right) return std::nullopt;
  return part.has_left ? part.left : part.right;
}

/// True when the struct shows by itself that it is in a type within another type.
inline bool starts_nested(const Struct& part) {
  return part.content == Content::collected || (!part.parent.empty() && part.parent.front() == '\0');
}

/// Structs are named by their positions in `structs`.
class Places {
 public:
  static constexpr std::size_t kNone = SIZE_MAX - 1;

  /// `structs`: by id, without overlaps. They must outlive this object.
  explicit Places(const std::vector<Struct>& structs) : structs_(structs), anchors_(structs.size(), kUnknown) {}

  /// The struct that has `id`, or kNone.
  std::size_t find(const Id& id) const;
  /// Follows the neighbours of a struct up to one that names its parent, is GC, or has a neighbour that is missing here. kNone: a broken
  /// client has placed them in a circle.
  std::size_t anchor_of(std::size_t position);

 private:
  static constexpr std::size_t kUnknown = SIZE_MAX;

  const std::vector<Struct>& structs_;
  std::vector<std::size_t> anchors_;  ///< anchor_of() each struct, or kUnknown
  std::vector<std::size_t> path_;     ///< the neighbours that anchor_of() has followed
};

}  // namespace inkmesh::yjs
