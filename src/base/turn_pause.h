// The pause between two turns of an event loop. Events that arrive in it share a turn, so that other threads are woken less often.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/pace.h"

namespace inkmesh {

/// Begins a turn at `now_us`, and sets the pause before the next one. `last_us`: how long the last turn took. `last_audience`: the most
/// clients to which it sent one message.
inline void begin_turn(Pace& pace, std::uint64_t now_us, std::uint64_t last_us, std::size_t last_audience) {
  constexpr std::uint64_t shortest_us = 250;
  // A stroke passes three turns, whose pauses add up. So the store's pause, which it passes once, does most of the batching.
  constexpr std::uint64_t longest_us = 1'000;
  // A large audience's next strokes then share their writes. A long turn alone is no reason: the pause would make the next turn long,
  // too, and never end.
  constexpr std::uint64_t audience_us = 4'000;
  const bool served_crowd = last_us >= 500 && last_audience >= 16;
  const std::uint64_t usual_us = pace.pause_us(now_us, shortest_us, longest_us);
  pace.begin(now_us, served_crowd ? audience_us : usual_us);
}

}  // namespace inkmesh
