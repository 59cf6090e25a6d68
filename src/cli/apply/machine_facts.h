// What `inkmesh apply` knows of each machine.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "cli/admin/status_answers.h"
#include "inkmesh/config.h"

namespace inkmesh::cli::setup {

/// What deploy/init/survey and inspection_script() have found on a machine.
struct MachineFacts {
  /// Ignores lines that it does not know.
  static MachineFacts parse(const std::string& output);

  /// The machine lacks the address at which the others reach it.
  bool is_behind_nat(const std::string& host) const {
    return !addresses.empty() && addresses.count(host) == 0;
  }
  /// Its other addresses from which it connects to those machines.
  std::set<std::string> other_sources(const std::string& host, const std::set<std::string>& targets) const;
  /// The cluster file of its nodes. Null: it has no node, or no usable file.
  const ClusterConfig* installed() const {
    return cluster && !keys.empty() ? &*cluster : nullptr;
  }
  /// Null: the node has given none.
  const NodeStatus* status_of(const NodeId& node) const {
    const auto found = statuses.find(node);
    return found == statuses.end() ? nullptr : &found->second;
  }

  std::string id = {};                              ///< /etc/machine-id
  std::set<std::string> addresses = {};             ///< empty: unknown
  std::map<std::string, std::string> sources = {};  ///< for the address of each other machine
  std::set<NodeId> keys = {};                       ///< the nodes that are installed there
  std::optional<ClusterConfig> cluster = {};        ///< nothing: it has no usable cluster file
  bool runs_backups = false;

  // From inspection_script().
  std::set<std::string> stores = {};           ///< the folders that have a store
  std::set<NodeId> running = {};               ///< their services are active
  std::set<NodeId> outdated = {};              ///< they run another program than is installed
  std::map<NodeId, NodeStatus> statuses = {};  ///< of those that have answered
};

/// By address. A machine that does not answer is missing.
using FactsByHost = std::map<std::string, MachineFacts>;

struct NodeAt {
  NodeId node;
  std::string host;
};

/// The nodes on the node lists that the machine's nodes use, which may be older than its cluster file.
std::set<NodeId> peers_of(const MachineFacts& machine);

/// The folder of a node's store as the cluster file writes it. On the machines, a relative path begins in /var/lib/inkmesh.
std::string store_path(const ClusterConfig& cluster, const NodeId& node);

}  // namespace inkmesh::cli::setup
