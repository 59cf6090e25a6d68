// Finds paths in cluster.yaml that do not name the file or folder that their author means.
#pragma once

#include <vector>

#include "config/config_yaml.h"
#include "inkmesh/config.h"

namespace inkmesh::config {

/// Adds a mistake for each path that has `~` or `$NAME`, or is a URL, a key itself, or several lines. A path is taken if the part
/// with such a name exists, because earlier releases made these folders and stored strokes in them.
void check_paths(const ClusterConfig& config, std::vector<ConfigMistake>& mistakes);

}  // namespace inkmesh::config
