#include "core/cluster/role.h"

#include "inkmesh/problem_codes.h"

namespace inkmesh::core {
namespace {

/// Nodes that never knew this node's key, or that have replaced their own, cannot send it a removal notice. One peer with a wrong file must
/// not stop a member, but a new node has nothing to serve yet.
bool is_locked_out(const RoleFacts& facts) {
  return facts.refusing_key > (facts.is_new ? 0 : facts.reachable) ||
         2 * (facts.refusing_key + facts.with_other_key) > facts.nodes;
}

/// Nothing: it is not.
std::optional<Problem> why_shut_out(const RoleFacts& facts) {
  if (!facts.removed_by.empty())
    return Problem{ProblemCode::removed, "removed: the node is not in the cluster file of " + facts.removed_by};
  if (2 * facts.foreign > facts.nodes)
    return Problem{ProblemCode::other_cluster,
                   "other cluster: the node's store belongs to another cluster than those of its peers"};
  if (is_locked_out(facts))
    return Problem{ProblemCode::keys_refused,
                   "keys: the other nodes do not list this node's key, or have keys that its cluster file lacks"};
  return std::nullopt;
}

}  // namespace

Role role_of(const RoleFacts& facts) {
  Role role{why_shut_out(facts)};
  role.is_shut_out = role.excluded.has_value();
  role.acknowledges = !role.is_shut_out && !facts.joins && !facts.is_unplaced;
  if (!facts.superseded.empty()) {
    role.excluded = Problem{ProblemCode::superseded, "superseded: " + facts.superseded};
  } else if (facts.leaves) {
    role.excluded = Problem{ProblemCode::leaving, "leaving: the node is not in the cluster file any more"};
  } else if (facts.joins) {
    role.excluded = Problem{ProblemCode::joining, "joining: the node gets its strokes from the others first"};
  } else if (facts.is_misplaced && !role.is_shut_out) {
    role.excluded = Problem{ProblemCode::unreachable,
                            "unreachable: the other nodes do not find this process at the node's mesh address"};
  }
  // The peers send their deletions to another process.
  role.is_shut_out = role.is_shut_out || !facts.superseded.empty() || facts.is_misplaced;
  return role;
}

}  // namespace inkmesh::core
