// Makes paths in cluster.yaml name the file or folder that their author means, and finds those that cannot.
#pragma once

#include <string>
#include <vector>

#include "config/config_yaml.h"
#include "inkmesh/config.h"

namespace inkmesh::config {

/// Adds a mistake for each path that has `~` or `$NAME`, or is a URL, a key itself, or several lines. A path is taken if the part
/// with such a name exists, because earlier releases made these folders and stored strokes in them.
void check_paths(const ClusterConfig& config, std::vector<ConfigMistake>& mistakes);

/// Makes a relative `storage.path` absolute, so that the store does not depend on the working directory. It begins in the folder of the
/// cluster file `file`, except that the stores of the files in /etc/inkmesh are below /var/lib/inkmesh.
void resolve_storage_path(const std::string& file, StorageSettings& storage);

/// Throws ConfigError if the node has a store under the working directory, where releases up to 1.0.0 put it, and would now use another one.
void require_no_stray_store(const std::string& file, const StorageSettings& storage, const NodeId& node);

}  // namespace inkmesh::config
