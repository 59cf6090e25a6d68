// Tells the deletions that Yjs makes by itself from those of a person. The sync step 2 of a returning reader has both kinds, and only the
// second kind is an edit that was not saved. And a reader must not get content of either kind.
#pragma once

#include <vector>

#include "inkmesh/types.h"
#include "services/yjs/update.h"

namespace inkmesh::yjs {

/// True when applying `updates` deletes all of `deletions`, because each clock is one of these:
/// - a value of a map that was overwritten, or has lost against a concurrent value
/// - inside of a deleted type
/// - deleted by `updates`, or written there as deleted or GC
///
/// False for a clock that `updates` lack, and if they have more than kPartsMax structs. Also false for the redundant format marks that
/// Y.Text deletes by itself: only the whole text tells them from the marks of a format that a person has removed.
/// outline_of() must have accepted each of `updates`.
bool are_derived(const std::vector<SharedBytes>& updates, const Deletions& deletions);

/// `deletions`, and all that Yjs derives in a document with them. `structs`: all of that document, by id.
Deletions with_derived(const std::vector<Struct>& structs, const Deletions& deletions);

}  // namespace inkmesh::yjs
