// Wakes the channels at rest that need this node: the changed ones after its start and after a home's long absence, then each one shortly
// before its next planned look, and deleted ones of which the store still has strokes. The other parts act when a channel is known.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/cluster/timing.h"
#include "core/log/basics.h"
#include "core/log/paged_pass.h"
#include "core/log/witnessed_time.h"

namespace inkmesh::core {

/// A channel is woken so long before its look.
constexpr MonotonicMs kWakeEarlyMs = kMinuteMs;
/// A channel whose look comes within this time stays in memory. So the store gets no plan that DueChannels has passed already.
constexpr MonotonicMs kNearLookMs = 2 * kWakeEarlyMs;

class DueChannels : Basics {
 public:
  DueChannels(const Basics& basics, const WitnessedTime& witnessed) : Basics(basics), witnessed_(witnessed) {}

  /// The parts that act on woken channels have done most of those so far.
  struct Room {
    bool for_changed = false;
    bool for_looks = false;
  };
  /// With each tick and each answer of the index. `drop_history`: see StoreFill. Then all channels with a history are due.
  void advance(Room room, bool drop_history);
  /// This process has put changed channels to rest.
  void wake_changed_again() {
    by_time_ = {};
    has_woken_changed_ = false;
  }
  /// All channels that were changed at the start, or at wake_changed_again(), have been known since then.
  bool has_woken_changed() const {
    return has_woken_changed_;
  }

 private:
  struct Walk {
    DueChannel after;
    PagedPass<DueListed> pages;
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
