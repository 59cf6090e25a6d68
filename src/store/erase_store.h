// Deletes a store that is no longer needed.
#pragma once

#include <string>

namespace inkmesh::store {

/// Deletes the store's files, also those that symbolic links lead to, and the folder if nothing else is in it. The caller has the folder's
/// lock. data.mdb goes last, so the store can be found and erased again after a crash. Throws StoreError.
void erase_store(const std::string& folder);

}  // namespace inkmesh::store
