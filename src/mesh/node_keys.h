// The keys with which nodes prove who they are: the own private one, and the public ones of cluster.yaml.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "access/node_key.h"
#include "inkmesh/config.h"
#include "mesh/link_stream.h"

namespace inkmesh::mesh {

class NodeKeys {
 public:
  /// `own`: null for links that are not encrypted.
  NodeKeys(const access::NodeKey* own, const std::vector<NodeSettings>& nodes);
  NodeKeys(const NodeKeys&) = delete;
  NodeKeys& operator=(const NodeKeys&) = delete;

  // Handshakes from now on use these keys.
  void set_own(const access::NodeKey& own);
  void set_nodes(const std::vector<NodeSettings>& nodes);
  /// See SetPeers::former_keys. A listed key is never a former one.
  void set_former(std::map<std::string, NodeId> former) {
    former_ = std::move(former);
  }

  /// False if `node` has fewer keys there than it has now.
  bool lists_all_of(const NodeSettings& node) const;

  /// For new connections; null: they are not encrypted.
  const std::shared_ptr<access::LinkTls>& context() const {
    return context_;
  }
  /// True if the connection may speak for that node: it has proved one of the node's keys, or nothing is encrypted.
  bool speaks_for(LinkStream& connection, const NodeId& node) const;
  /// True if the connection has proved a key that the node had before it was removed.
  bool has_former_key(LinkStream& connection, const NodeId& node) const;

 private:
  std::shared_ptr<access::LinkTls> context_;
  std::map<std::string, NodeId> nodes_;   ///< by public key
  std::map<std::string, NodeId> former_;  ///< by public key
};

}  // namespace inkmesh::mesh
