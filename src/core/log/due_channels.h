// Loads cold channels that have background work: those with unconfirmed changes (after a start, or a home's long absence), those whose
// compaction or retention is due, and deleted ones that still have strokes. The other parts do the work once a channel is loaded.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/cluster/timing.h"
#include "core/log/basics.h"
#include "core/log/paged_pass.h"
#include "core/log/witnessed_time.h"

namespace inkmesh::core {

/// How long before its deadline a channel is loaded.
constexpr MonotonicMs kWakeEarlyMs = kMinuteMs;
/// A channel with a deadline within this time stays in memory, so the store gets no deadline that DueChannels has already passed.
constexpr MonotonicMs kNearLookMs = 2 * kWakeEarlyMs;

class DueChannels : Basics {
 public:
  DueChannels(const Basics& basics, const WitnessedTime& witnessed) : Basics(basics), witnessed_(witnessed) {}

  /// Backpressure: true if the parts that do the work can take more channels.
  struct Room {
    bool for_changed = false;
    bool for_looks = false;
  };
  /// With each tick and each answer of the index.
  void advance(Room room);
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

  bool advance(std::uint64_t until_ms, std::size_t limit);

  const WitnessedTime& witnessed_;
  Walk by_time_;
  bool has_woken_changed_ = false;
};

}  // namespace inkmesh::core
