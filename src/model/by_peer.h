// A value for each node. Nodes may join while the process runs, so the values are made when they are first used.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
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
    while (size_ <= node) {
      values_.emplace_back();
      ++size_;
    }
    return values_[node];
  }

  mutable std::deque<Value> values_;
  mutable NodeIx size_ = 0;  ///< a deque computes its size
};

}  // namespace inkmesh::core
