// Finds updates that have other content under clocks that a document has already. Yjs applies whichever version it gets first, so
// clients would differ forever. The usual cause is a changed template with the old `clientID`.
#pragma once

#include <optional>
#include <vector>

#include "inkmesh/types.h"
#include "services/yjs/clocks.h"

namespace inkmesh::yjs {

/// The start of the first struct of `updates` that differs from `document` in its place or content. Deleted content equals any
/// content, and so do other encodings of the same value. outline_of() must have accepted all updates.
std::optional<Id> find_contradiction(const std::vector<SharedBytes>& updates, const std::vector<SharedBytes>& document);

}  // namespace inkmesh::yjs
