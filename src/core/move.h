// The move: while the node list changes, a node offers each channel that it holds to the homes of the next list, until they have confirmed
// it. Only a few channels are on their way at once, so that clients do not notice. Newer strokes go to these homes by themselves
// (ChannelLog::all_homes()).
#pragma once

#include <vector>

#include "core/basics.h"
#include "core/offering.h"
#include "core/replication.h"

namespace inkmesh::core {

class Move : Basics {
 public:
  Move(const Basics& basics, Replication& replication) : Basics(basics), replication_(replication) {}

  /// Also anew, when another process is a home: its disk may be another one.
  void begin() {
    offering_ = {};
    offering_.add({});
  }
  void end() {
    offering_ = {};
  }
  /// While ClusterMap::moving_to() is not null.
  void tick();

  /// The homes of the next list have all that was here at begin().
  bool is_done() const {
    return offering_.is_done();
  }
  /// Of all channels, 0 to 100.
  unsigned percent() const {
    return offering_.percent();
  }
  /// The peers that have yet to confirm offered strokes, ascending.
  std::vector<NodeIx> waits_for() const {
    return offering_.waits_for();
  }

 private:
  std::vector<NodeIx> takers(std::uint64_t hash) const;

  Replication& replication_;
  Offering offering_;
  MonotonicMs offered_ms_ = 0;  ///< all of them again
};

}  // namespace inkmesh::core
