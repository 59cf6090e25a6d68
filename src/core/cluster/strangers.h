// What a node makes of a caller that is on none of its node lists. tests/core/cluster/strangers_test.cpp has the rules as a table.
//
// The caller is either a removed node that has booted again, or a node that a newer cluster file lists. The first must stop serving. The
// second may hold acknowledged strokes, so no history is complete while it calls. In doubt, a caller counts as the second kind.
#pragma once

namespace inkmesh::core {

struct StrangerFacts {
  // Of this node.
  bool is_resynced = false;       ///< its store was compared with every node of the list in force
  bool may_lack_strokes = false;  ///< its store is new or has gone back, so its list may be out of date
  bool is_removed = false;        ///< a peer has reported this node itself as removed
  // What its store knows of the caller.
  bool was_met = false;
  bool has_left = false;        ///< through a change of the node list
  bool has_former_key = false;  ///< the caller has proved the key of a node that has left
  // What the caller's Hello says.
  bool knows_of_removal = false;
  bool has_uncounted = false;  ///< see Profile
};

struct StrangerVerdict {
  /// The answer tells the caller that it was removed. That does not prove that its store may be erased.
  bool is_removed = false;
  /// It may hold acknowledged strokes that the cluster lacks.
  bool may_have_strokes = false;
};

StrangerVerdict judge_stranger(const StrangerFacts& facts);

}  // namespace inkmesh::core
