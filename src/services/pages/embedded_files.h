// The pages, the client library and the npm packages, which are part of the binary.
#pragma once

#include "server/server.h"

namespace inkmesh::node {

/// Finds a file by its path, such as `/` or `/assets/main-67GFEXDT.js`. `/?whole=1` is the page as one file. Threads may call it at
/// the same time.
server::HttpFiles embedded_files();

}  // namespace inkmesh::node
