// Wakes the channels at rest that need this node: after its start those that the process before it has left changed, then each one shortly
// before its next planned look, and deleted ones of which the store still has strokes. The other parts act when a channel is known.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/basics.h"
#include "core/timing.h"
#include "core/witnessed_time.h"

namespace inkmesh::core {

/// A channel is woken so long before its look.
constexpr MonotonicMs kWakeEarlyMs = kMinuteMs;
/// A channel whose look comes within this time stays in memory. So the store gets no plan that DueChannels has passed already.
constexpr MonotonicMs kNearLookMs = 2 * kWakeEarlyMs;

class DueChannels : Basics {
 public:
  DueChannels(const Basics& basics, const WitnessedTime& witnessed) : Basics(basics), witnessed_(witnessed) {}

  /// With each tick and each answer of the index. `has_room`: the channels so far are done. `drop_history`: see StoreFill. Then
  /// all channels with a history are due.
  void advance(bool has_room, bool drop_history);
  /// All channels that earlier processes have left changed have been known since the start.
  bool has_woken_changed() const {
    return has_woken_changed_;
  }

 private:
  struct Walk {
    DueChannel after;
    Awaited<DueListed> page;
    std::vector<ChannelRef> waking;
    bool is_at_end = false;
    MonotonicMs next_ms = 0;  ///< when it goes on from its end
  };

  bool advance(Walk& walk, std::uint64_t until_ms, std::size_t limit, bool only_history);

  const WitnessedTime& witnessed_;
  Walk by_time_;
  Walk for_room_;
  bool has_woken_changed_ = false;
};

}  // namespace inkmesh::core
