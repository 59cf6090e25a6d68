// The options that all workloads share.
#pragma once

#include <cstdint>
#include <iostream>
#include <memory>
#include <string>
#include <vector>

#include "generator/dialect.h"
#include "generator/fleet.h"
#include "load/json.h"
#include "load/links.h"
#include "load/result.h"
#include "load/usage.h"

namespace inkmesh::bench {

struct Setting {
  std::string dialect_name = "inkmesh";
  std::unique_ptr<Dialect> dialect;
  std::vector<std::string> urls;
  std::vector<Target> targets;  ///< one for each URL
  Processes processes;
  Links links;   ///< the mesh ports of the nodes
  Links gossip;  ///< the gossip ports of the nodes
  /// The number of homes of each channel, to compute the expected traffic between nodes. Negative if unknown.
  int homes = -1;
  double settle_s = 1;    ///< pause between the last subscription and the first stroke
  double warm_s = 1;      ///< drawing time before the measured window
  double measured_s = 5;  ///< length of the measured window
  double straggle_s = 5;  ///< time limit for the last deliveries
  bool need_acks = false;
  bool streams = false;          ///< readers use event streams, and not WebSockets
  std::string prefix = "bench";  ///< of channel and client names; each run on the same servers needs a new one
};

/// Prints a line and flushes it, for the program that runs this one.
inline void announce(const std::string& line) {
  std::cout << line << std::endl;
}

}  // namespace inkmesh::bench
