// Puts a node together as the program runs it: with all routes and all services.
#pragma once

#include "node/node.h"

namespace inkmesh::wiring {

/// For run_node(). It lives until the process ends.
const node::Wiring& whole_node();

}  // namespace inkmesh::wiring
