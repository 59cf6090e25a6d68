#include "core/retention/lost_revocations.h"

#include "core/cluster/timing.h"

namespace inkmesh::core {

void LostRevocations::on_answer(NodeIx peer, const PullDone& answer) {
  if (are_possible()) peers_[peer] = {true, answer.needs_resync, answer.heads, membership_.process(peer).list_hash};
}

void LostRevocations::tick(const IsAddedBy& is_added_by) {
  if (!are_possible()) return;
  are_recovered_ = has_enough_answers(is_added_by);
  if (are_recovered_ || turn_.ms() < ask_ms_ || membership_.missing() == cluster_.peers().size()) return;
  ask_ms_ = turn_.ms() + kRoundAgainMs;
  catch_up_.request_round(logs_.at(kDeletionsChannel));
}

bool LostRevocations::has_enough_answers(const IsAddedBy& is_added_by) const {
  const Cursor stored = logs_.at(kDeletionsChannel).committed();
  Quorum doubtful(cluster_.layout());
  doubtful.add(cluster_.self());
  bool has_all = true;
  for (const NodeIx node : cluster_.peers()) {
    const Peer& peer = peers_[node];
    const bool counts = peer.list_hash == cluster_.list_hash() || is_added_by(node);
    const bool is_heard = peer.has_answered && counts && stored.covers(peer.heads);
    // A Hello with the new list can overtake an answer from before the resync that this list has begun.
    if (!is_heard || peer.needs_resync || membership_.process(node).has_changed_list) doubtful.add(node);
    has_all = has_all && is_heard;
  }
  return has_all || !doubtful.is_reached();
}

}  // namespace inkmesh::core
