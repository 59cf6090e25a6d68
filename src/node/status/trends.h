// The speed at which the store fills and the disk fails, measured over its uptime.
#pragma once

#include <cstdint>
#include <deque>
#include <iosfwd>
#include <optional>

#include "inkmesh/types.h"

namespace inkmesh::node {

class Trends {
 public:
  static constexpr MonotonicMs kSampleMs = 1'800'000;  ///< between two calls of note()

  /// `room_bytes`: that the store can take before it refuses strokes. `repairs`: of damaged strokes so far.
  void note(MonotonicMs now_ms, std::uint64_t room_bytes, std::uint64_t repairs);
  /// The first note() of a process. Room that has come or gone since the last sample, as with another `storage.map_size`, is no trend.
  void resume(MonotonicMs now_ms, std::uint64_t room_bytes, std::uint64_t repairs);

  /// Writes a selection of the samples, which leaves room for a few more numbers in a meta entry.
  void write(std::ostream& text) const;
  void read(std::istream& text);

  /// How long until the store has no room left, if it goes on as in the last three days, or since the first sample. Nothing:
  /// it does not fill, or the samples span less than an hour.
  std::optional<std::uint64_t> full_in_s() const;

  /// Repairs in the last seven days.
  std::uint64_t repairs_in_week(std::uint64_t repairs_now) const;

 private:
  struct Sample {
    MonotonicMs time_ms = 0;
    std::uint64_t room_bytes = 0;
    std::uint64_t repairs = 0;
  };

  std::deque<Sample> samples_;  ///< of seven days
};

}  // namespace inkmesh::node
