// Writes to a file through a shared memory map, which needs no system call. Where pwrite() would return an error, the kernel sends SIGBUS.
#pragma once

#include <signal.h>

#include <string_view>

namespace inkmesh::store {

/// Returns false instead of crashing if the file was cut short, or if its disk is full, read-only or failing. Any thread.
bool copy_to_map(char* map, std::string_view bytes);

/// For other handlers of SIGBUS to call first. Does not return if the signal comes from this thread's copy_to_map().
void abandon_failed_copy(const siginfo_t& signal);

}  // namespace inkmesh::store
