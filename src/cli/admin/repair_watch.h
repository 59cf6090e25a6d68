// How long inkmesh verify waits for repairs after the check.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace inkmesh::cli {

class RepairWatch {
 public:
  using Clock = std::chrono::steady_clock;

  /// Repairs are under way as long as their numbers change within this time,
  static constexpr std::chrono::seconds kStallMax{60};
  /// but nobody waits longer than this for them.
  static constexpr std::chrono::minutes kWaitMax{30};
  /// The last damage may not have been counted yet.
  static constexpr std::chrono::seconds kCountedWithin{2};

  explicit RepairWatch(Clock::time_point check_ended) : began_(check_ended), changed_(check_ended) {}

  /// Takes the node's present numbers: damaged records that the check has found, strokes that were repaired or given up, and
  /// strokes that wait for a copy. False: there is nothing more to wait for.
  bool goes_on(std::uint64_t damaged, std::uint64_t repaired, std::uint64_t waiting, Clock::time_point now) {
    if (repaired != repaired_ || waiting != waiting_) changed_ = now;
    repaired_ = repaired;
    waiting_ = waiting;
    if (waiting == 0) return damaged > 0 && now < changed_ + kCountedWithin;
    return now < std::min<Clock::time_point>(changed_ + kStallMax, began_ + kWaitMax);
  }

 private:
  Clock::time_point began_;
  Clock::time_point changed_;
  std::uint64_t repaired_ = 0;
  std::uint64_t waiting_ = 0;
};

}  // namespace inkmesh::cli
