// Judges the addresses at which users enter a cluster: its public URL, its load balancers, and the client address of each node.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/admin/status_verdict.h"
#include "http_client/probe.h"

namespace inkmesh::cli {

/// What this server's own files say about its cluster.
struct Installation {
  ClusterConfig cluster;
  std::vector<std::string> balancers;
  /// `inkmesh init` has set it up, so each server may connect to each balancer and to each node's client address.
  bool is_from_init = false;
};

/// Of the service on this machine. Throws as config::load_cluster() does.
Installation own_installation();

struct Entrance {
  enum class Kind { url, balancer, node };

  Kind kind = Kind::url;
  std::string name;  ///< the URL, the balancer's address, or the node's id
  http_client::Probe found = {};
};

/// Asks `asked` if it has TLS, the URLs that the nodes advertise, and with an installation also its balancers and nodes.
std::vector<Entrance> probe_entrances(const NodeUrl& asked, const std::vector<NodeAnswer>& nodes,
                                      const std::optional<Installation>& installation);

/// Without an installation, only the dates of certificates are problems. The command may run anywhere, so any other failure may be its own.
void judge_entrances(const std::vector<Entrance>& entrances, const std::vector<NodeAnswer>& nodes,
                     const std::optional<Installation>& installation, std::int64_t now_s, Verdict& verdict);

}  // namespace inkmesh::cli
