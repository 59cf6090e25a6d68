// The folder in which a rewrite or a repair makes the new data.mdb. `folder` is always that of the store.
#pragma once

#include <cerrno>
#include <cstdint>
#include <string>

namespace inkmesh::store {

std::string folder_of_copy(const std::string& folder);
/// Removes what a rewrite has left. Throws StoreError.
void remove_copy(const std::string& folder);
/// Puts the copy in place of data.mdb: a crash leaves one or the other. Returns why it failed; empty: it did not.
std::string replace_file(const std::string& folder);
/// The reason and the remedy, for an operator. `error`: the errno that has shown the lack of space.
std::string no_room_for_rewrite(std::uint64_t needed_bytes, int error = ENOSPC);

}  // namespace inkmesh::store
