// One process writes to a file of a store, and under one name. A lock of the folder cannot promise that: links and mounts bring a file into
// several folders, and a lock file can be deleted. So each file that is changed in place is locked itself.
#pragma once

#include <string>

#include "base/descriptor.h"

namespace inkmesh::store {

/// Locks the file while the descriptor is open, and creates it if it is missing. Call it before opening the file for writing.
///
/// A file with several hard links is first replaced by a copy, so that the other folder keeps its contents. A symbolic link is followed.
/// Returns no descriptor, with errno set, if the file cannot be opened. Throws StoreError if it is in use or cannot be copied.
Descriptor lock_file(const std::string& path);

/// True if `path` leads to this open file.
bool is_file_at(const Descriptor& file, const std::string& path);

/// True if the file is also open through another descriptor, in any process. `file`: from lock_file(). False if the kernel does not tell.
bool is_open_elsewhere(const Descriptor& file);

}  // namespace inkmesh::store
