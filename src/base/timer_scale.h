// Lets tests of the real program shorten its background timers: compaction, anti-entropy, eviction, checkpoints and polls of files.
//
// Failure detection and the timeouts for clients and peers keep their values, because a busy machine would miss shorter ones. For the
// same reason, the time that a message may wait for compression is multiplied by the scale.
//
// The scale comes only from the environment, so a cluster file cannot set it.
#pragma once

#include <charconv>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <stdexcept>
#include <string>
#include <string_view>

namespace inkmesh {

inline constexpr const char* kTimerScaleVariable = "INKMESH_TEST_TIMER_SCALE";

/// `text`: the value of the variable, or null. Returns 1 to 100. Throws std::runtime_error for any other value.
inline std::uint32_t parse_timer_scale(const char* text) {
  constexpr std::uint32_t scale_max = 100;
  if (text == nullptr) return 1;
  const std::string_view digits = text;
  std::uint32_t scale = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), scale);
  if (error != std::errc() || end != digits.data() + digits.size() || scale < 1 || scale > scale_max) {
    throw std::runtime_error(std::string(kTimerScaleVariable) + ": expected a whole number from 1 to " +
                             std::to_string(scale_max) + ". This variable is only for tests: unset it");
  }
  return scale;
}

/// How many times faster the background timers of this process run. For any thread. Throws as parse_timer_scale() does.
inline std::uint32_t timer_scale() {
  static const std::uint32_t scale = parse_timer_scale(std::getenv(kTimerScaleVariable));
  return scale;
}

/// The period of a background timer in this process.
inline std::chrono::milliseconds scaled(std::chrono::milliseconds period) {
  return period / timer_scale();
}

}  // namespace inkmesh
