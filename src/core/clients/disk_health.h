// Whether this node's disk is well, slow or hanging, from the DiskProgress of each tick.
//
// Durations are sums of the pauses between ticks that saw the same operation running, and a long pause counts as a short one. So a
// process that was stopped, or had no processor, does not blame its disk when it wakes.
//
// - A slow disk is only reported. Its node still acknowledges strokes, and all nodes may share the cause.
// - A hanging disk is a fault for Admission. It counts as hanging until a write is quick again, and for longer each time that it relapses.
//   Otherwise disks that hang only under load would pass their clients around.
// - A disk without commits gets test writes, so that the node notices a change before its clients do.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "core/cluster/turn.h"
#include "inkmesh/event.h"
#include "inkmesh/problem.h"
#include "inkmesh/status_values.h"

namespace inkmesh::core {

class DiskHealth {
 public:
  /// `path`: of the store.
  DiskHealth(Turn& turn, std::string path) : turn_(turn), path_(std::move(path)) {}

  /// `is_peer_unfit`: a peer may be about to send its clients here, and its disk may share the cause with this one.
  void tick(const DiskProgress& progress, bool is_peer_unfit);

  /// True while requests would pile up behind the disk.
  bool is_stalled() const {
    return stalled_since_ms_ != 0;
  }
  /// Why clients are better served by other nodes. Strangers can read it, so it has no path.
  std::optional<Problem> fault() const;
  /// The tick of this turn has asked for one.
  bool wants_test_write() const {
    return tested_ms_ == turn_.ms();
  }
  DiskStatus status() const;

 private:
  /// One counter of DiskProgress.
  struct Operations {
    /// Returns the duration of the operation that has ended since the last call, if one has.
    std::optional<MonotonicMs> follow(std::uint64_t now_count, MonotonicMs passed_ms);
    bool is_running() const {
      return count % 2 == 1;
    }

    std::uint64_t count = 0;
    MonotonicMs waited_ms = 0;  ///< by the running one
  };

  void note_write(MonotonicMs took_ms);
  void judge_speed();
  void judge_stall();
  DiskStatus::State state() const;
  MonotonicMs longest_read_ms() const;
  void log_state();
  void plan_test_write(bool is_peer_unfit);

  Turn& turn_;
  const std::string path_;
  MonotonicMs tick_ms_ = 0;
  Operations writes_;
  std::array<Operations, std::tuple_size_v<decltype(DiskProgress::reads)>> reads_;
  Operations upkeep_;

  MonotonicMs written_ms_ = 0;  ///< when the last write ended
  std::optional<MonotonicMs> tested_ms_;
  std::deque<MonotonicMs> slow_writes_;  ///< when the latest ones ended
  MonotonicMs slow_write_ms_ = 0;        ///< the duration of the last one
  bool is_slow_ = false;

  bool has_write_hung_ = false;       ///< and no write was quick since
  MonotonicMs stalled_since_ms_ = 0;  ///< 0: it is not stalled
  MonotonicMs recovered_ms_ = 0;      ///< from the last stall that was long enough to send clients away; 0: never
  MonotonicMs probation_ms_ = 0;      ///< for so long after that it still counts as hanging

  DiskStatus::State logged_ = DiskStatus::State::well;
  MonotonicMs logged_ms_ = 0;
};

}  // namespace inkmesh::core
