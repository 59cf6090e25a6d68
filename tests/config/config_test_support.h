// Shared by the tests of cluster.yaml.
#pragma once

#include <gtest/gtest.h>

#include <string>

#include "config/config_yaml.h"

namespace inkmesh::config {

/// A file with one node: lines 1 to 5.
inline const std::string kOneNode =
    "nodes:\n"
    "  - id: ws1\n"
    "    client: 127.0.0.1:8081\n"
    "    gossip: 127.0.0.1:9081\n"
    "    mesh: 127.0.0.1:10081\n";

/// A file with two nodes: lines 1 to 9.
inline const std::string kTwoNodes = kOneNode +
                                     "  - id: ws2\n"
                                     "    client: 127.0.0.1:8082\n"
                                     "    gossip: 127.0.0.1:9082\n"
                                     "    mesh: 127.0.0.1:10082\n";

inline ClusterConfig parse(const std::string& text) {
  return parse_cluster(text, "cluster.yaml");
}

/// The messages for a wrong file. The test fails if the file is accepted.
inline std::string mistakes_in(const std::string& text) {
  try {
    parse(text);
  } catch (const ConfigError& error) {
    return error.what();
  }
  ADD_FAILURE() << "accepted:\n" << text.substr(0, 1000);
  return {};
}

}  // namespace inkmesh::config
