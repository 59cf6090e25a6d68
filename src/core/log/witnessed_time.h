// How old strokes are for certain. The time of a stroke comes from a clock that may have been wrong by months, or may be wrong
// now. So strokes are too old only if two clocks say so: the wall clock, and the time that this store has witnessed since they
// came. Witnessed time is the time for which the store's processes have run. Nobody can set it.
//
//   strokes' times    |-- a --|              |-- b --|        a: the clock was 90 days behind
//   when they came                           |-- a --|-- b --|
//
// The record of this is a few spans, in a meta entry: "strokes with times from FIRST to LAST came at the latest at that witnessed
// time". It may only err on the side of later. While the wall clock runs evenly, one span grows with it. A span begins when the
// clock was set, when the node was off for over an hour, and when strokes arrive late. A store of an earlier release has no
// record: its strokes came when the record begins.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/cluster/turn.h"
#include "inkmesh/types.h"

namespace inkmesh::core {

class WitnessedTime {
 public:
  /// `notes`: the store's meta entries.
  WitnessedTime(Turn& turn, const std::map<std::string, std::string>& notes);

  /// In the first turn.
  void begin();
  void tick();
  /// Stores what has passed since the last entry. The node is about to stop.
  void save();

  /// A stroke with this time is about to be stored. The record comes to the disk before it.
  void came(TimeUs ts) {
    const auto minute = static_cast<Minutes>(ts / kMinuteUs);
    if (minute < known_first_ || minute > known_last_) add(minute);
  }

  /// A clock that runs while the store is in use, and that nobody can set. Never 0. Only differences have a meaning.
  std::uint64_t minutes() const {
    return static_cast<std::uint64_t>(now()) + 1;
  }
  /// The same in milliseconds, and later than kDeletedDueMs. After a start it is up to some minutes less than before.
  std::uint64_t ms() const {
    return witnessed_ms_ + turn_.ms() - began_ms_ + kDeletedDueMs + 1;
  }
  /// All strokes with times before this one are older than `days` for certain. 0: none is.
  TimeUs older_than(std::uint32_t days) const;
  /// When older_than(days) is past `ts`, at the earliest.
  MonotonicMs ms_until_older(TimeUs ts, std::uint32_t days) const;

 private:
  using Minutes = std::int64_t;
  static constexpr TimeUs kMinuteUs = 60'000'000;

  struct Span {
    Minutes first = 0;  ///< times of strokes, since 1970
    Minutes last = 0;
    Minutes came = 0;     ///< witnessed time when those at `last` came
    bool is_even = true;  ///< earlier ones came as much earlier. False: all came then
  };

  Minutes now() const;
  /// The witnessed time since the record began.
  Minutes recorded() const;
  static Minutes came(const Span& span, Minutes minute);
  bool extend(Span& span, Minutes minute) const;
  void add(Minutes minute);
  void join_oldest();

  Turn& turn_;
  std::vector<Span> spans_;
  MonotonicMs witnessed_ms_ = 0;  ///< by earlier processes
  MonotonicMs began_ms_ = 0;      ///< this process
  MonotonicMs saved_ms_ = 0;
  // Strokes with these times are covered until the next tick.
  Minutes known_first_ = 1;
  Minutes known_last_ = 0;
};

}  // namespace inkmesh::core
