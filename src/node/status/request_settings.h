// The settings that decide whether a node accepts a request. If they differ between nodes, requests through a load balancer may fail
// at random. Each node shows them in /status, and `inkmesh status` compares them (cli/admin/status_settings.h).
#pragma once

#include <map>
#include <string>

#include "inkmesh/config.h"

namespace inkmesh::node {

/// A short text for each setting, by its key in the cluster file. Lists appear as digests, which ignore the order where it has no meaning.
/// The keys below `auth` are missing without `auth`, and `auth.keys` is always: see TokenChecker::fingerprints().
///
/// Nodes of different releases are compared, so a key must keep its text for the same setting. Give a new form a new key.
std::map<std::string, std::string> request_settings(const ClusterConfig& config);

/// By node id, a digest of the public keys that are listed for that node, or "none".
std::map<std::string, std::string> node_key_fingerprints(const ClusterConfig& config);

}  // namespace inkmesh::node
