// The table of all routes.
#pragma once

#include "server/routes.h"

namespace inkmesh::wiring {

/// Lives until the process ends.
const server::Routes& routes();

}  // namespace inkmesh::wiring
