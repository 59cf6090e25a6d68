#pragma once

#include <string>

namespace inkmesh::node {

/// The release, such as "0.1.0".
const char* version();

/// True if the file that a process runs was replaced or deleted since its start, as by an upgrade. `process`: a pid, or "self".
bool is_program_replaced(const std::string& process = "self");

}  // namespace inkmesh::node
