// A value for each node. Nodes may join while the process runs, so the values are made when they are first used.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

namespace inkmesh::core {

/// A node's number in this process. It stays when the node list changes, and is never stored or sent.
using NodeIx = std::uint32_t;

inline bool contains(const std::vector<NodeIx>& nodes, NodeIx node) {
  return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

/// References to values stay valid.
template <typename Value>
class ByPeer {
 public:
  Value& operator[](NodeIx node) {
    return at(node);
  }
  const Value& operator[](NodeIx node) const {
    return at(node);
  }

 private:
  Value& at(NodeIx node) const {
    if (node >= values_.size()) grow(node);
    return *values_[node];
  }
  [[gnu::noinline]] void grow(NodeIx node) const {
    while (values_.size() <= node)
      values_.push_back(std::make_unique<Value>());
  }

  mutable std::vector<std::unique_ptr<Value>> values_;
};

}  // namespace inkmesh::core
