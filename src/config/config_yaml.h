// Reads and writes cluster.yaml. docs/reference/configuration.md explains its keys.
#pragma once

#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/config.h"

namespace inkmesh::config {

struct ConfigMistake {
  unsigned line = 0;  ///< from 1; 0 if the file could not be read
  std::string key;    ///< "nodes[2].client"; empty if the whole file is wrong
  std::string text;   ///< what was expected, and what was found
};

/// All mistakes in a cluster file, sorted by line. what() has a line for each:
/// `cluster.yaml:12: nodes[2].client: expected host:port, found "ws3"`.
class ConfigError : public std::runtime_error {
 public:
  ConfigError(const std::string& file, std::vector<ConfigMistake> mistakes);

  const std::vector<ConfigMistake>& mistakes() const {
    return mistakes_;
  }

 private:
  std::vector<ConfigMistake> mistakes_;
};

/// Reads a cluster file of at most 1 MiB. Throws ConfigError, also if the file cannot be read, if a path needs a shell to
/// expand it, and if strangers could use the cluster although the file does not say that it is meant. `storage.path` becomes absolute.
ClusterConfig load_cluster(const std::string& path);

/// Reads the text of a cluster file. Mistakes are reported with `file` as its name. Throws ConfigError.
ClusterConfig parse_cluster(std::string_view text, const std::string& file);

/// A cluster file with these settings.
std::string to_yaml(const ClusterConfig& config);

}  // namespace inkmesh::config
