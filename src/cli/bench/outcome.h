// What `inkmesh bench` has found. Durations are in nanoseconds.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "generator/drawing.h"

namespace inkmesh::cli::measure {

/// One number of people who draw for some seconds.
struct Step {
  /// The larger one of deliveries and acknowledgements.
  std::uint64_t p99() const {
    return std::max(tally.latency.at(0.99), tally.ack_latency.at(0.99));
  }
  bool is_within(std::uint64_t limit) const {
    return !overloaded && tally.latency.count() != 0 && p99() <= limit;
  }

  std::uint32_t people = 0;
  bench::Tally tally;
  bool overloaded = false;      ///< it was ended early, because too many strokes were waiting
  bool throttled = false;       ///< a node read this machine's connections slowly
  bool shares_machine = false;  ///< with a node or a balancer
  double busy = 0;  ///< the share of the time in which the generator's busiest thread ran, or waited for a core
  std::uint64_t round_trip = 0;
};

/// What kept the cluster from carrying more people.
struct Bottleneck {
  enum class Kind { cluster, limit, generator, network };

  Kind kind = Kind::cluster;
  std::string setting;  ///< empty: none would help
  std::string message;  ///< what happened, and what to do
};

struct Outcome {
  std::vector<Step> steps;
  std::optional<std::size_t> result;  ///< the index of the only step, or of a ramp's largest one within the limit
  bool is_capacity = false;  ///< a ramp has narrowed down what the cluster carries. Otherwise it may carry more
  std::optional<Bottleneck> bottleneck;
  std::string failure;  ///< why the run did not end as planned; empty: it did
  std::uint64_t deliveries = 0;
  bench::Faults faults;
  std::uint64_t unacknowledged = 0;  ///< strokes for which the generator has waited in vain
  unsigned threads = 0;
  std::size_t drawings_deleted = 0;
  std::size_t drawings_left = 0;
};

}  // namespace inkmesh::cli::measure
