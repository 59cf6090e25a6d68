// Makes an update small without knowing the document.
#pragma once

#include <cstddef>
#include <vector>

#include "services/yjs/clocks.h"
#include "services/yjs/places.h"
#include "services/yjs/update.h"

namespace inkmesh::yjs {

/// Drops the content of what is deleted, one struct at a time. It is fastest if the structs come by id.
class Compactor {
 public:
  /// `deleted` must outlive this object.
  explicit Compactor(const Deletions& deleted) : deleted_(deleted), next_(deleted.begin()) {}

  /// Cuts the struct where deletions start and end, and calls `put(const Struct&)` for each piece. Deleted pieces keep their place,
  /// unless `in_deleted_type`.
  template <typename Put>
  void add(Struct part, bool in_deleted_type, Put&& put) {
    for (Struct rest; take_first(part, rest, in_deleted_type); part = rest)
      put(part);
    put(part);
  }

  /// add() for all structs of an update, by id. It finds out which of them are in deleted types. `collected`: see Selection.
  template <typename Put>
  void add_all(const std::vector<Struct>& structs, const ClockRanges& collected, Put&& put) {
    Places places(structs);
    for (std::size_t i = 0; i < structs.size(); ++i) {
      const std::size_t anchor = places.anchor_of(i);
      add(structs[i], anchor != Places::kNone && is_in_deleted_type(structs[anchor], collected), put);
    }
  }

 private:
  bool take_first(Struct& part, Struct& rest, bool in_deleted_type);
  bool is_in_deleted_type(const Struct& anchor, const ClockRanges& collected) const;

  const Deletions& deleted_;
  Deletions::const_iterator next_;  ///< at_or_after() the last piece
};

}  // namespace inkmesh::yjs
