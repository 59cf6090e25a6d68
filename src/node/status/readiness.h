// Why a node takes no clients, and what it waits for.
#pragma once

#include <string>
#include <vector>

#include "inkmesh/core_status.h"

namespace inkmesh::node {

/// One of the core's `not_ready_reasons`, followed by a sentence that says what the node waits for.
std::string explained_reason(const CoreStatus& core, const Problem& reason);

/// All of them: the `reasons` of /readyz and /status.
std::vector<Problem> explained_reasons(const CoreStatus& core);

}  // namespace inkmesh::node
