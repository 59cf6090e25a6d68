// What `inkmesh bench` asks a cluster before it adds load.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/common/node_url.h"
#include "generator/fleet.h"

namespace inkmesh::cli::measure {

/// From the status of all nodes.
struct ClusterView {
  bool is_whole = false;   ///< every node has given its full status. Otherwise the figures are of the others
  bool runs_here = false;  ///< the asked address or a node is on this machine
  bool has_problems = false;
  bool has_webhooks = false;
  std::uint64_t clients = 0;
  std::uint64_t throttled = 0;            ///< reads since the nodes started
  std::uint64_t room_bytes = UINT64_MAX;  ///< that the fullest store can take, and stay well below refusing anything
  std::vector<NodeUrl> advertised;        ///< the nodes' addresses for clients, each once
};

/// Does not throw if nodes do not answer.
ClusterView view_of(const NodeUrl& url, const std::string& token);

/// What a person's connection is allowed.
struct Allowance {
  std::uint64_t publish_per_s = UINT64_MAX;
  std::uint64_t token_s = UINT64_MAX;  ///< until her token expires
};

/// Throws std::runtime_error.
Allowance allowance_at(const NodeUrl& url, const std::string& token);

/// A target for each IP address of these URLs that accepts a connection, because one name may stand for several balancers.
/// `names_addresses`: each connection gives an address of its own in X-Forwarded-For, which counts only if this machine is a trusted proxy.
/// Throws std::runtime_error if there is none.
std::vector<bench::Target> targets_at(const std::vector<NodeUrl>& urls, bool names_addresses);

}  // namespace inkmesh::cli::measure
