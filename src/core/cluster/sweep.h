// A pass over channels in memory that is spread over many turns, so that none of them takes long. It goes through the channels in order of their
// hashes, part by part. So a channel that comes or leaves meanwhile does not disturb it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "inkmesh/index.h"

namespace inkmesh::core {

class Sweep {
 public:
  /// A part of all hashes is given in units of this one.
  static constexpr std::uint64_t kAll = std::uint64_t{1} << 32;

  /// Begins a pass. A pass that is running goes on from its place and visits all channels once more.
  void begin() {
    left_ = kAll;
  }
  /// Begins a pass if that number is another one than at the last call.
  void begin_after(std::uint64_t number) {
    if (std::exchange(begun_after_, number) != number) begin();
  }
  bool running() const {
    return left_ != 0;
  }

  /// Of the pass that is done, 0 to 100.
  unsigned percent() const {
    return static_cast<unsigned>((kAll - left_) * 100 / kAll);
  }

  /// The part of all hashes that about `max` of `count` channels have.
  static std::uint64_t part_of(std::size_t max, std::size_t count) {
    return count <= max ? kAll : std::max<std::uint64_t>(kAll / count * max, 1);
  }
  /// Calls `visit(range)` for the next part of all hashes: for two ranges where it begins again at 0.
  template <typename Visit>
  void advance(std::uint64_t part, Visit&& visit) {
    for (part = std::min(part, left_); part != 0;) {
      const std::uint64_t width = std::min(part, kAll - at_);
      const HashRange range{at_ << 32U, (at_ << 32U) + ((width << 32U) - 1)};
      at_ = (at_ + width) % kAll;
      left_ -= width;
      part -= width;
      visit(range);
    }
  }
  /// Calls `visit(entry)` for the next channels: about `max`. `channels`: a map by ChannelRef. `visit` must not change it.
  template <typename Channels, typename Visit>
  void advance(Channels& channels, std::size_t max, Visit&& visit) {
    advance(part_of(max, channels.size()), [&](HashRange range) {
      for (auto it = channels.lower_bound(range.first); it != channels.end() && it->first.hash() <= range.last; ++it)
        visit(*it);
    });
  }

 private:
  std::uint64_t at_ = 0;    ///< where the next part begins
  std::uint64_t left_ = 0;  ///< of the pass
  std::uint64_t begun_after_ = 0;
};

}  // namespace inkmesh::core
