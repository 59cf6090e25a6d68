// Reads pages of the change feed and of lists (inkmesh/survey.h) from one transaction of a store that has an index.
#pragma once

#include "inkmesh/survey.h"
#include "store/lmdb/index_scan.h"

namespace inkmesh::store {

// All throw DamagedHead, and another StoreError for other damage.

ChangePage page_of_changes(const TablesView& view, const ChangesWanted& wanted);
CopyPage page_of_copies(const TablesView& view, const CopiesWanted& wanted);
SizePage page_of_sizes(const TablesView& view, const SizesWanted& wanted);
NamePage page_of_names(const TablesView& view, const NamesWanted& wanted);

}  // namespace inkmesh::store
