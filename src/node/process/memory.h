// The memory of the process, and how much it may take.
#pragma once

#include <cstdint>
#include <string>

namespace inkmesh::node {

/// Memory of the process. 0: the kernel does not tell.
std::uint64_t resident_bytes();

/// The same without the pages of the store's file, which the kernel can take back; swapped memory counts. 0:
/// the kernel does not tell.
std::uint64_t anonymous_bytes();

/// What the machine has, or less if a cgroup allows less. `root`: the folder in which proc and sys are; other than "" in
/// tests. `nodes`: share the machine, but not the cgroup. 0: unknown.
std::uint64_t memory_of_machine(const std::string& root = "", unsigned nodes = 1);

}  // namespace inkmesh::node
