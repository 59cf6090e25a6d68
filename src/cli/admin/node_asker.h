// Asks the nodes of a cluster how they are, from a server on which one of them runs.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "access/node_key.h"
#include "access/tls.h"
#include "cli/admin/restart_rule.h"

namespace inkmesh::cli {

/// The address at which a server reaches its own node. It may not reach the one that others use.
Address on_this_machine(const Address& listen);

class NodeAsker {
 public:
  static constexpr std::size_t kAskedAtOnce = 32;

  /// Reads everything that the node `self` would read at its start. Throws if there is a mistake.
  NodeAsker(const std::string& config_path, const NodeId& self);

  /// The place of this server's node in the sorted list.
  std::size_t self() const {
    return self_;
  }
  std::size_t size() const {
    return config_.nodes.size();
  }
  const NodeId& first() const {
    return config_.nodes.front().id;
  }

  NodeView ask_self();
  /// In the order of the list. This server's node relays the questions if it gives its status, so firewalls and tokens do not matter then.
  std::vector<NodeView> ask_all();

 private:
  /// An address of a node, and the token for it.
  struct Place {
    NodeUrl url;
    std::string token = {};
  };

  NodeView ask_other(const NodeSettings& node) const;
  std::optional<NodeView> ask_at(const Place& place, const NodeId& node) const;
  NodeView ask_at_mesh(const NodeSettings& node) const;
  Address mesh_address_of(const NodeSettings& node) const;
  std::vector<NodeUrl> urls_of_node(const NodeSettings& node) const;

  ClusterConfig config_;
  std::size_t self_ = 0;
  std::optional<access::NodeKey> own_key_;
  std::optional<access::LinkTls> link_tls_;  ///< nothing: links are not encrypted
  std::optional<Place> relay_;               ///< where this server's node has last given its whole status
};

}  // namespace inkmesh::cli
