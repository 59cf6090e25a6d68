// The parts that push strokes to peers and count their copies.
#pragma once

#include "core/replication/forwarding.h"
#include "core/replication/history_handoff.h"
#include "core/replication/in_flight.h"
#include "core/replication/peer_copies.h"
#include "core/replication/peer_sender.h"
#include "core/replication/pending_acks.h"
#include "core/replication/replication.h"
#include "core/replication/standins.h"
#include "inkmesh/core_limits.h"

namespace inkmesh::core {

struct ReplicationParts {
  ReplicationParts(const CoreLimits& limits, const Basics& basics, const WitnessedTime& witnessed,
                   std::uint64_t first_request);

  void tick();
  /// At the end of a turn, before the frames for peers are sent.
  void flush();
  /// The channel was deleted.
  void forget(ChannelLog& log);

  PeerCopies copies;
  InFlight in_flight;
  StandIns standins;
  Replication replication;
  PeerSender peer_sender;
  Forwarding forwarding;
  PendingAcks acks;
  HistoryHandoff history_handoff;
};

}  // namespace inkmesh::core
