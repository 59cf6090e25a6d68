#include "core/cluster/strangers.h"

namespace inkmesh::core {

StrangerVerdict judge_stranger(const StrangerFacts& facts) {
  // A store is resynced only after all nodes of its list had that list. So a restored backup removes nobody, unless all those nodes have
  // gone back. A store that has seen the caller leave need not wait for the end of a resync.
  const bool knows_members = !facts.is_removed && (facts.is_resynced || (facts.has_left && !facts.may_lack_strokes));
  StrangerVerdict verdict;
  verdict.is_removed = knows_members && (facts.was_met || facts.has_former_key);
  // A former key may have been stolen, so it must not keep histories incomplete.
  if (facts.has_former_key) return verdict;
  verdict.may_have_strokes = facts.has_uncounted || !(verdict.is_removed || facts.knows_of_removal);
  return verdict;
}

}  // namespace inkmesh::core
