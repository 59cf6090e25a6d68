// The differences between two cluster files, key by key. It goes by to_yaml(), so it also lists keys that are added later.
#pragma once

#include <string>
#include <vector>

#include "inkmesh/config.h"

namespace inkmesh::config {

struct SettingChange {
  std::string key;  ///< such as `limits.memory` or `nodes[ws1].mesh`. A list whose entries have no id is one value
  std::string
      before;  ///< as YAML on one line, without the path of a webhook's URL, which may be a secret. Empty: not set
  std::string after;
};

/// In the order of the file. Comments, spelling and defaults that are written out make no difference.
std::vector<SettingChange> setting_changes(const ClusterConfig& before, const ClusterConfig& after);

}  // namespace inkmesh::config
