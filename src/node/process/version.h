#pragma once

namespace inkmesh::node {

/// The release, such as "0.1.0".
const char* version();

}  // namespace inkmesh::node
