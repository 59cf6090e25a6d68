// What an update would change in a document: for the report of an import.
#pragma once

#include <cstdint>
#include <string_view>

#include "services/yjs/outline.h"

namespace inkmesh::yjs {

struct Comparison {
  enum class News : std::uint8_t {
    none,  ///< the document has all insertions and deletions of the update
    some,
    all,  ///< the document has none of them
  };
  News news = News::none;
  /// The document has deleted or overwritten content that the update still shows. Applying the update does not bring it back.
  bool has_deleted_content = false;
};

/// `outline`: of `update`.
Comparison compare(std::string_view update, const Outline& outline, const Outline& document);

}  // namespace inkmesh::yjs
