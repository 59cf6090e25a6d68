// Meta entries of the store that exist once for each node. Their names are a prefix and the node's id.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "inkmesh/types.h"

namespace inkmesh::core {

/// The values by node, without empty ones: an entry cannot be deleted.
inline std::map<NodeId, std::string> node_entries(const std::map<std::string, std::string>& meta,
                                                  std::string_view prefix) {
  std::map<NodeId, std::string> values;
  for (const auto& [name, value] : meta) {
    if (name.rfind(prefix, 0) == 0 && !value.empty()) values.emplace(name.substr(prefix.size()), value);
  }
  return values;
}

}  // namespace inkmesh::core
