// What a node shows of its token keys, so that `inkmesh status` can compare them between nodes.
#pragma once

#include <string>
#include <vector>

namespace inkmesh::access {

/// Of one entry of `auth.keys`. Each is 8 hexadecimal digits, and depends neither on the path nor on the format of the file.
struct KeyFingerprints {
  std::string whole;              ///< equal at two nodes if the entry accepts the same signatures at both
  std::vector<std::string> keys;  ///< one for each key in the file
};

}  // namespace inkmesh::access
