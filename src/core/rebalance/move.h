// The move: while the node list changes, a node offers each channel that it holds to the homes of the next list, until they have confirmed
// it. Only a few channels are on their way at once, so that clients do not notice. Newer strokes go to these homes by themselves
// (ChannelLog::all_homes()).
//
// Where both nodes are homes already, one comparison of anti-entropy takes the place of the offers. So channels that keep their homes stay cold.
//
// A channel's history follows its log. Histories are not compared, so a home that steps down gives its history to the homes that stay, too.
// A removed node that is down cannot do that, so all homes then give their histories to each other.
#pragma once

#include <utility>
#include <vector>

#include "core/log/basics.h"
#include "core/replication/offering.h"
#include "core/replication/replication.h"
#include "core/sync/anti_entropy.h"

namespace inkmesh::core {

/// All functions but end() and is_running(): while ClusterMap::moving_to() is not null.
class Move : Basics {
 public:
  Move(const Basics& basics, Replication& replication, HistoryHandoff& history, AntiEntropy& anti_entropy)
      : Basics(basics), replication_(replication), history_(history), anti_entropy_(anti_entropy) {}

  /// Call it again when a home has restarted, because that home may have a new disk.
  void begin();
  /// A node leaves without handing off. Its history may be the second copy of erased strokes that a home has only as a gap.
  void fill_holes() {
    if (!std::exchange(fills_holes_, true)) begin();
  }
  void end() {
    offering_ = {};
    fills_holes_ = false;
  }
  /// With each tick and each answer of the index.
  void advance();

  /// Offers are open, or more will follow.
  bool is_running() const {
    return !offering_.is_done();
  }
  /// The homes of the next list have all that was here at begin().
  bool is_done() const {
    return !is_running() && waits_for().empty();
  }
  /// Of all channels, 0 to 100.
  unsigned percent() const {
    return offering_.percent();
  }
  /// The peers that have yet to confirm strokes, ascending.
  std::vector<NodeIx> waits_for() const;

 private:
  std::vector<NodeIx> takers(std::uint64_t hash, bool has_history) const;

  Replication& replication_;
  HistoryHandoff& history_;
  AntiEntropy& anti_entropy_;
  Offering offering_;
  MonotonicMs offered_ms_ = 0;  ///< all of them again
  AntiEntropy::QueryNumber comparison_ = 0;
  bool fills_holes_ = false;
};

}  // namespace inkmesh::core
