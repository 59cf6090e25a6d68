#pragma once

#include <cstddef>
#include <cstdint>

#include "inkmesh/types.h"

namespace inkmesh {

/// Bounds of the work that may wait in a node at once. Work over a bound is refused, or dropped and asked for again
/// later.
struct CoreLimits {
  std::size_t pending_acks = 200'000;          ///< publishes that wait for copies
  std::size_t held_publishes = 20'000;         ///< repeated publishes that wait for peers that may know them
  std::size_t pulls = 256;                     ///< in flight
  std::size_t channel_pulls = 32;              ///< in flight for one channel
  std::size_t waiting_pulls = 4096;            ///< of one peer, while its earlier ones are read
  std::size_t provisional_interest = 100'000;  ///< channels of one peer that are known from its pulls only
  std::size_t damaged_records = 10'000;        ///< that are fetched from peers
  std::size_t history_pages = 1000;            ///< for HTTP
  std::size_t owed_channels = 10'000;          ///< that stay in memory for one home that is down
  std::size_t filter_words = 1U << 18;         ///< of the DrawingFilter; 0: the store is asked for each new drawing
  std::uint64_t inflight_bytes = 8U << 20;     ///< of strokes that were sent to one peer and are not confirmed
  std::uint64_t publish_bytes = 32U << 20;     ///< waiting for the store, when publishes are refused
  std::uint64_t run_bytes = 64U << 20;         ///< waiting for the store, when strokes of peers are refused
  MonotonicMs rest_ms = 6000;  ///< how long a channel stays loaded after its last stroke, memory permitting
};

}  // namespace inkmesh
