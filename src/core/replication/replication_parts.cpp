#include "core/replication/replication_parts.h"

namespace inkmesh::core {

ReplicationParts::ReplicationParts(const CoreLimits& limits, const Basics& basics, const WitnessedTime& witnessed,
                                   std::uint64_t first_request)
    : copies(basics),
      in_flight(basics.turn_, basics.cluster_, limits.inflight_bytes),
      standins(basics, copies),
      replication(basics, copies, in_flight, standins, limits.owed_channels),
      peer_sender(basics, copies, in_flight, replication),
      forwarding(basics, standins, peer_sender),
      acks(basics, copies, replication, limits.pending_acks),
      history_handoff(basics, witnessed, first_request) {}

void ReplicationParts::tick() {
  in_flight.tick();
  replication.tick();
  forwarding.tick();
  acks.tick();
  history_handoff.tick();
}

void ReplicationParts::flush() {
  forwarding.flush();
  // After the new strokes: a peer that is told a head first would ask for them.
  replication.flush();
  in_flight.end_turn();
}

void ReplicationParts::forget(ChannelLog& log) {
  acks.refuse_all(log);
  replication.forget(log);
}

}  // namespace inkmesh::core
