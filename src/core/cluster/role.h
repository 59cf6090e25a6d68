// Whether this node belongs to its cluster, and what it may do for clients. tests/core/cluster/role_test.cpp has the rules as a table.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "inkmesh/problem.h"
#include "inkmesh/types.h"

namespace inkmesh::core {

/// What the stored state, the cluster file and the other nodes say about this node.
struct RoleFacts {
  // From the stored state.
  NodeId removed_by = {};  ///< a node that has reported this one as removed; empty: none
  bool is_new = false;     ///< the store belongs to no cluster yet
  // From the cluster file.
  std::size_t nodes = 1;  ///< on the list in force and on the next one, this node included
  bool leaves = false;    ///< the next list lacks this node, and its strokes move or have moved
  // From the Hellos and handshakes of the other nodes.
  bool joins = false;              ///< the peers have this node only on their next list
  bool is_misplaced = false;       ///< see Membership::is_misplaced()
  std::size_t reachable = 0;       ///< peers
  std::size_t foreign = 0;         ///< addresses at which a node of another cluster answers
  std::size_t refusing_key = 0;    ///< peers that have proved their key and refused ours
  std::size_t with_other_key = 0;  ///< addresses of peers at which a process has a key that is not in the file
  std::string superseded = {};     ///< see Membership::why_superseded(); empty: the peers use no other process
  bool is_unplaced = false;        ///< see Hellos::is_unplaced()
};

struct Role {
  /// Why the node accepts no clients or publishes. Nothing: it is a member.
  std::optional<Problem> excluded = {};
  /// The cluster sends it nothing, so it learns of no deletion or revocation, and must serve no reader.
  bool is_shut_out = false;
  /// False if the cluster might never collect a stroke that this node acknowledges.
  bool acknowledges = true;
};

Role role_of(const RoleFacts& facts);

}  // namespace inkmesh::core
