// Says when the node should read its busiest clients slowly (base/throttle.h), so that those who cause work wait for it.
//
// - Checkpoints and the eviction of drawings follow seconds after a stroke. A sender can run far ahead of both, until a full WAL stops every
//   commit, or memory runs out. A node tells its peers when it falls behind, and all of them throttle meanwhile.
// - Strokes queue for the disk and for peers in the order of their arrival. A long queue is best for throughput, so it is a backlog only
//   while several addresses publish.
#pragma once

#include <cstdint>

#include "core/clients/repeated_publishes.h"
#include "core/log/basics.h"
#include "core/replication/in_flight.h"
#include "core/replication/pending_acks.h"
#include "inkmesh/event.h"

namespace inkmesh::core {

class Backlogs : Basics {
 public:
  Backlogs(const Basics& basics, const PendingAcks& acks, const RepeatedPublishes& repeated, const InFlight& in_flight)
      : Basics(basics), acks_(acks), repeated_(repeated), in_flight_(in_flight) {}

  void on_publish(const Publish& publish);
  void on_store(const StoreBacklog& event) {
    of_store_ = event.has_backlog;
  }
  void on_report(NodeIx peer, const BacklogReport& report);
  /// Tells the peers if this node has fallen behind or caught up.
  void flush();

  bool exist() const;

 private:
  bool is_queue_long() const;

  const PendingAcks& acks_;
  const RepeatedPublishes& repeated_;
  const InFlight& in_flight_;

  bool of_store_ = false;
  bool is_behind_ = false;  ///< as the peers know it
  ByPeer<MonotonicMs> until_ms_;
  MonotonicMs peers_until_ms_ = 0;  ///< the latest of these

  std::uint64_t last_share_ = 0;     ///< of a publish
  MonotonicMs shared_until_ms_ = 0;  ///< several addresses count as publishing until then
};

}  // namespace inkmesh::core
