#include "core/sync/divergence.h"

namespace inkmesh::core {

void Divergence::on_run(NodeIx peer, const ChannelLog& log, const Stroke& last) {
  const Origin& origin = last.origin;
  if (last.seq <= log.last_had(origin)) return;
  // With durability async a node may have sent strokes that it did not store.
  if (logs_.durability() == Durability::sync && witnesses_.has_lost_own(origin)) {
    on_loss(ResyncReason::set_back,
            "peer " + cluster_.id(peer) + " has strokes that this node numbered in its last epoch (" + origin +
                "), and the store lacks them: it was restored from an earlier state. They are fetched");
  }
}

void Divergence::on_witnessed(NodeIx peer, const StorePosition& position) {
  using Verdict = Witnesses::Verdict;
  const Verdict verdict = witnesses_.check(peer, position);
  if (verdict == Verdict::consistent) return;
  const std::string witness = "peer " + cluster_.id(peer);
  const std::string met = witness + " has met this node in epoch " + position.epoch;
  if (verdict == Verdict::rolled_back) {
    turn_.emit(Halt{witness +
                    " has seen commits of this process that it does not remember, so its machine was rolled back or "
                    "cloned while it ran. It stops, because it would give two strokes the same number. Start the node "
                    "again: it then resyncs"});
  } else if (verdict == Verdict::set_back) {
    on_loss(ResyncReason::set_back,
            witness +
                " has seen commits of this node that the store lacks: the disk was set back to an "
                "earlier state, or has lost writes. The node resyncs, and histories may be reported as incomplete "
                "until then");
  } else if (membership_.rivals().is_rival(position.epoch)) {
    on_loss(ResyncReason::duplicate_node_id,
            met + ", which was another process: strokes that only that one may have confirmed are fetched");
  } else {
    on_loss(ResyncReason::lost_epoch,
            met + ", which the store does not know: it was lost or restored, and missing strokes are fetched");
  }
}

void Divergence::on_loss(ResyncReason reason, const std::string& evidence) {
  turn_.log(Severity::warning, evidence);
  // A store that knew of a loss has reset its readers already.
  if (!state_.may_lack_strokes()) state_.reset_feed();
  anti_entropy_.require_resync(reason);
  disk_losses_.note_own_loss();
}

}  // namespace inkmesh::core
