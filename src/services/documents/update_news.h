// An update as it is stored: without what the document has, and in pieces that all nodes read. A client with a copy of its own, or a
// back end, may send the whole document. That would bring erased text back to the disks, and count as its author's in the history.
#pragma once

#include <optional>
#include <vector>

#include "services/documents/document_requests.h"
#include "services/yjs/combine.h"
#include "services/yjs/outline.h"

namespace inkmesh::node {

/// True if the document has some of the update's clocks.
bool overlaps(const yjs::Outline& update, const yjs::Summary& stored);

class UpdateNews {
 public:
  /// Quick, and keeps no reference to `stored`.
  UpdateNews(CheckedUpdatePtr update, const yjs::Summary& stored);

  /// Reads the whole update. Any thread may call it.
  std::vector<SharedBytes> pieces() const;

 private:
  CheckedUpdatePtr update_;
  std::optional<yjs::Selection> selection_;  ///< nothing: the update is stored as it is
};

}  // namespace inkmesh::node
