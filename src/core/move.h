// The move: while the node list changes, a node offers each channel that it holds to the homes of the next list, until they have confirmed
// it. Only a few channels are on their way at once, so that clients do not notice. Newer strokes go to these homes by themselves
// (ChannelLog::all_homes()).
#pragma once

#include <vector>

#include "core/basics.h"
#include "core/replication.h"
#include "core/sweep.h"

namespace inkmesh::core {

class Move : Basics {
 public:
  Move(const Basics& basics, Replication& replication) : Basics(basics), replication_(replication) {}

  /// Also anew, when another process is a home: its disk may be another one.
  void begin() {
    awaited_.clear();
    sweep_.begin();
  }
  void end() {
    awaited_.clear();
    sweep_ = {};
  }
  /// While ClusterMap::moving_to() is not null.
  void tick();

  /// The homes of the next list have all that was here at begin().
  bool is_done() const {
    return !sweep_.running() && awaited_.empty();
  }
  /// Of all channels, 0 to 100.
  unsigned percent() const;
  /// The peers that have yet to confirm offered strokes, ascending.
  std::vector<NodeIx> waits_for() const;

 private:
  struct Awaited {
    NodeIx home = 0;
    Replication::Due strokes;
  };

  void offer(ChannelLog& log);

  Replication& replication_;
  Sweep sweep_;
  std::vector<Awaited> awaited_;
  MonotonicMs offered_ms_ = 0;  ///< all of them again
};

}  // namespace inkmesh::core
