// The invariants between the core's parts that take a walk over all channels: see Core::check_invariants(). The cheap ones stand where
// they can break, as calls of require().
#include <algorithm>

#include "base/invariant.h"
#include "core/parts.h"

namespace inkmesh {

void Core::check_invariants() const {
  parts_->check_invariants();
}

void Core::Parts::check_invariants() const {
  logs.check_invariants();
  RebalanceParts::check_invariants();
  std::size_t pending_acks = 0;
  core::ByPeer<std::uint64_t> sent_bytes;
  for (const auto& [key, log] : logs.channels()) {
    require(!log->is_known() || log->homes == cluster.homes(log->hash),
            "a channel's homes follow the node list in force");
    replication.check_invariants(*log);
    std::size_t retried_acks = 0;
    for (const auto& [origin, origin_log] : log->origins) {
      const std::vector<core::PendingAck>& waiting_acks = origin_log.pending_acks;
      const auto by_seq = [](const core::PendingAck& a, const core::PendingAck& b) { return a.seq < b.seq; };
      require(std::is_sorted(waiting_acks.begin(), waiting_acks.end(), by_seq), "strokes are acknowledged in order");
      require(waiting_acks.empty() || !log->deleted(), "no stroke of a deleted channel is acknowledged");
      require(waiting_acks.empty() || log->acks_listed, "a pending ack is checked again when a peer returns");
      pending_acks += waiting_acks.size();
      for (const core::PendingAck& ack : waiting_acks)
        retried_acks += ack.duplicate ? 1 : 0;
      for (const core::PeerProgress& progress : origin_log.peers) {
        require(progress.peer != cluster.self(), "this node's own copy is never counted as a peer's");
        if (!in_flight.awaits(progress)) continue;
        require(progress.sent > progress.match, "bytes in flight belong to strokes that are not confirmed");
        sent_bytes[progress.peer] += progress.inflight_bytes;
      }
    }
    require(retried_acks == log->retried_acks, "a channel knows how many of its pending acks are for retries");
  }
  require(pending_acks == acks.size(), "the limit on pending acks counts exactly those that wait");
  for (const core::NodeIx peer : cluster.contacts())
    require(sent_bytes[peer] == in_flight.bytes(peer), "a peer's window counts exactly the bytes in flight to it");
}

}  // namespace inkmesh
