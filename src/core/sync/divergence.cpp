#include "core/sync/divergence.h"

#include "model/gaps.h"

namespace inkmesh::core {

bool Divergence::admits(NodeIx peer, const ChannelLog& log, const Stroke& last) {
  const Origin& origin = last.origin;
  if (last.seq <= log.last_had(origin)) return true;
  if (origin == logs_.own()) {
    ++forks_;
    turn_.log_repeated(Severity::error, "strokes that this node never numbered",
                       "peer " + cluster_.id(peer) + " has strokes of " + origin + " in channel " + log.name +
                           " that this node never numbered: another process uses its id and epoch");
    return false;
  }
  // With durability async a node may have sent strokes that it did not store.
  if (logs_.durability() == Durability::sync && epochs_.set_back_within(origin)) {
    turn_.log(Severity::warning, "peer " + cluster_.id(peer) +
                                     " has strokes that this node numbered in its last epoch (" + origin +
                                     "), and the store lacks them: it was restored from an earlier state. "
                                     "They are fetched");
    anti_entropy_.require_resync(ResyncReason::set_back);
  }
  return true;
}

void Divergence::compare(NodeIx peer, const ChannelLog& log, const Offer& offer) {
  std::uint64_t hash = 0;
  for (const auto& [origin, seq] : offer.heads.seqs()) {
    const OriginLog* const ours = log.find(origin);
    if (ours == nullptr || ours->committed() != seq || ours->running_hash() == kUnknownHash) return;
    hash ^= head_hash(origin, seq, ours->running_hash());
  }
  if (hash == offer.hash) return;
  ++forks_;
  turn_.log_repeated(Severity::error, "fork",
                     "fork: channel " + log.name + " has the same heads but different strokes at peer " +
                         cluster_.id(peer) +
                         ": clients of the two nodes see different drawings. A machine was "
                         "cloned or rolled back, or a disk is damaged: see 'A fork' in docs/operating/monitoring.md");
}

void Divergence::on_met(NodeIx peer, const Epoch& epoch) {
  if (!epochs_.lacks(epoch)) return;
  const bool other = membership_.is_rival(epoch);
  turn_.log(Severity::warning, "peer " + cluster_.id(peer) + " has met this node in epoch " + epoch +
                                   (other ? ", which was another process: strokes that only that one may have "
                                            "confirmed are fetched"
                                          : ", which the store does not know: it was lost or restored, and "
                                            "missing strokes are fetched"));
  anti_entropy_.require_resync(other ? ResyncReason::duplicate_node_id : ResyncReason::lost_epoch);
}

}  // namespace inkmesh::core
