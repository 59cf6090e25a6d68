// A k-way merge of written updates. Its memory grows with the number of updates and their deletions, and not with their structs.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "inkmesh/types.h"
#include "services/yjs/clocks.h"
#include "services/yjs/update.h"
#include "services/yjs/update_reader.h"

namespace inkmesh::yjs {

class MergedStructs {
 public:
  /// `updates`: accepted by outline_of(). They must outlive this object and its structs. `prefers_content`: where updates have the same
  /// clock, content wins over a deleted struct, and a deleted struct wins over GC.
  MergedStructs(const std::vector<SharedBytes>& updates, bool prefers_content);

  /// The structs by id, each clock once. False: there are no more.
  bool next(Struct& part);

  /// Of all updates.
  const Deletions& deletions() const {
    return deletions_;
  }
  /// The structs of all updates, with copies.
  std::size_t structs() const {
    return structs_;
  }
  /// False: all structs are in types that the app has named, so none is inside of a deleted type.
  bool has_nested_types() const {
    return has_nested_types_;
  }

 private:
  /// Reads the structs of one layer in one update, up to the next UpdateReader::restarts().
  struct Cursor {
    Struct part;
    UpdateReader reader;
  };
  /// The structs of equal preference. Separate layers keep the work linear however the structs overlap.
  struct Layer {
    std::vector<Cursor> cursors;
    std::vector<Cursor*> heap;  ///< the cursor with the first struct on top
  };

  std::size_t layer_of(const Struct& part) const;
  bool advance(Cursor& cursor, const Id& to) const;
  void advance(Layer& layer, const Id& to) const;

  bool prefers_content_;
  std::array<Layer, 3> layers_;  ///< the preferred one first
  Deletions deletions_;
  std::size_t structs_ = 0;
  bool has_nested_types_ = false;
};

}  // namespace inkmesh::yjs
